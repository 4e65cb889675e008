package disk

import "syscall"

func Flush() { syscall.Sync() }
