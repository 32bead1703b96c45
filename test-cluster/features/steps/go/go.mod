// A module of its own, so that the client does not depend on errgroup.
module schedd.invalid/schedd.git/test-cluster/features/steps/go

go 1.27

require (
	golang.org/x/sync v0.25.0
	schedd.invalid/schedd.git/clients/go v0.0.0
)

replace schedd.invalid/schedd.git/clients/go => ../../../../clients/go
