// This program needs cgo.
package main

import "C"

func main() {}
