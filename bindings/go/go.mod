module hollowcast

go 1.24
