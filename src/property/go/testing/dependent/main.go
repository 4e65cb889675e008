// This program has a dependency that does not compile for WebAssembly.
package main

import "example.com/store"

func main() { store.Open() }
