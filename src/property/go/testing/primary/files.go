package main

import (
	"fmt"
	"io"
	"os"
	"strings"
)

// useFiles returns the results of many calls, to compare them with those on a real file system.
func useFiles() (results string) {
	note := func(values ...any) { results += strings.ToLower(fmt.Sprint(values)) }
	open := func(name string, flags int) *os.File {
		file, err := os.OpenFile(name, flags, 0o600)
		note(err)
		return file
	}
	note(os.MkdirAll("a/é", 0o755), os.Mkdir("a", 0o755), os.Mkdir("x/y", 0o755))
	file := open("a/é/f", os.O_CREATE|os.O_RDWR)
	note(file.WriteString("hello\xff"))
	note(file.WriteAt([]byte("EL"), 1))
	note(file.WriteAt([]byte("!"), 9))
	note(io.ReadAll(file))
	note(file.Seek(-8, io.SeekEnd))
	note(file.Truncate(7), file.Sync())
	note(open("a/é/f", os.O_APPEND|os.O_WRONLY).WriteString("end"))
	note(open("a/é/f", os.O_RDONLY).WriteString("no"))
	note(open("a/é/f", os.O_RDONLY).Truncate(0), os.Stderr.Sync(), os.Link("a", "c") != nil)
	open("a/é/f", os.O_CREATE|os.O_EXCL)
	open("a/é/f/g", os.O_CREATE)
	open("a", os.O_WRONLY)
	note(os.ReadFile("a"))
	note(os.Remove("a"), os.Rename("a", "a/b"), os.Rename("a", "b"), os.Chdir("b"))
	note(os.Link("é/f", "link"), os.WriteFile("g", []byte("other"), 0o600), os.Rename("g", "é/f"))
	note(os.ReadFile("link"))
	note(os.ReadFile("é/f"))
	note(os.ReadDir("."))
	info, _ := os.Stat("link")
	note(info.Size(), info.Mode())
	note(os.Chdir(".."), os.RemoveAll("b"))
	note(os.Stat("b"))
	note(io.ReadAll(file))
	return strings.ReplaceAll(results, "file number", "file descriptor") // Two names for EBADF.
}
