package store

import "example.com/store/disk"

func Open() { disk.Flush() }
