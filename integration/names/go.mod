module probe

go 1.27

require hollowcast v0.0.0

replace hollowcast => ../../bindings/go
