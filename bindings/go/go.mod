module hollowcast

go 1.27
