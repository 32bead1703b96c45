// A module of its own, so that the client does not depend on a database driver.
module schedd.invalid/schedd.git/clients/go/internal/pgtest

go 1.27

require (
	github.com/lib/pq v1.12.3
	schedd.invalid/schedd.git/clients/go v0.0.0
)

replace schedd.invalid/schedd.git/clients/go => ../..
