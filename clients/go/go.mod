module schedd.invalid/schedd.git/clients/go

go 1.27
