//go:build ignore

// This file links the database driver that once.go needs. The client's module must not depend on
// it, so ordinary builds and "go mod tidy" ignore the file. A test that needs PostgreSQL names the
// file explicitly, in a workspace that provides the dependency.

package main

import _ "github.com/lib/pq"
