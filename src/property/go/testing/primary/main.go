// A lin-kv node that forwards all requests to n0. MODE selects a variant or plants a mistake.
package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

type fields = map[string]any

var mode = os.Getenv("MODE")

func send(src, dest string, body fields) {
	json.NewEncoder(os.Stdout).Encode(fields{"src": src, "dest": dest, "body": body})
}

func main() {
	misbehave()
	data := fields{}
	if !strings.HasPrefix(mode, "memory") {
		saved, _ := os.ReadFile("data")
		json.Unmarshal(saved, &data)
	}
	started := time.Now()
	replies := map[any]fields{}
	for input := json.NewDecoder(os.Stdin); ; {
		var m struct {
			Src, Dest string
			Body      fields
		}
		input.Decode(&m)
		kind, key := m.Body["type"].(string), fmt.Sprint(m.Body["key"])
		fmt.Fprintln(os.Stderr, "got", kind, "✓")
		reply := fields{"type": kind + "_ok", "in_reply_to": m.Body["msg_id"]}
		switch {
		case kind == "init":
			if mode == "equal timeouts" {
				go campaign(m.Dest)
			}
			if strings.HasPrefix(mode, "busy follower") {
				go chatter(m.Dest)
			}
		case kind == "vote":
			isElected = isElected || time.Since(campaigned) > 3*time.Millisecond
			continue
		case kind == "echo":
			send(m.Dest, m.Src, m.Body)
			if mode == "storm" {
				send(m.Dest, m.Src, m.Body)
			}
			continue
		case kind != "read" && kind != "write" && kind != "cas":
			panic("no handler") // Maelstrom's Go library exits too.
		case mode == "slow" && time.Since(started) < 20*time.Second, mode == "never",
			mode == "equal timeouts" && m.Dest == "n0" && !isElected:
			reply["type"], reply["code"], reply["text"] = "error", 11, "no leader"
		case m.Dest != "n0":
			send(m.Src, "n0", m.Body)
			continue
		case mode == "msg_id alone" && replies[m.Body["msg_id"]] != nil:
			reply = replies[m.Body["msg_id"]]
		case kind == "read":
			reply["value"] = data[key]
		case kind == "write" && mode == "memory, applied later":
			go func() { data[key] = m.Body["value"] }()
		case kind == "write":
			data[key] = m.Body["value"]
			save(data)
		case data[key] == m.Body["from"]:
			data[key] = m.Body["to"]
			save(data)
		default:
			reply["type"], reply["code"] = "error", 22
			afterConflict()
		}
		if kind != "init" {
			replies[m.Body["msg_id"]] = reply
		}
		if mode == "wrong client" && kind == "cas" {
			m.Src = "c1"
		}
		send(m.Dest, m.Src, reply)
	}
}

var (
	isElected  bool
	campaigned time.Time
)

// campaign splits the vote for as long as all nodes ask for it at the same moment.
func campaign(self string) {
	for {
		time.Sleep(100 * time.Millisecond)
		campaigned = time.Now()
		for _, peer := range []string{"n0", "n1", "n2"} {
			send(self, peer, fields{"type": "vote"})
		}
	}
}

// chatter makes n1 the busiest sender, although n0 is the leader.
func chatter(self string) {
	if self == "n0" && mode == "busy follower and roles" {
		send(self, "observer", fields{"role": "leader", "term": 1})
		send(self, "observer", fields{"mark": "n0 leads"})
	}
	for self == "n1" {
		time.Sleep(time.Second)
		send(self, "n2", fields{"type": "vote"})
	}
}

func save(data fields) {
	switch mode {
	case "memory", "memory, applied later":
		return
	case "memory and a debug log", "in place":
		file, _ := os.Create("data")
		json.NewEncoder(file).Encode(data)
		file.Sync()
		return
	}
	file, _ := os.Create("new")
	json.NewEncoder(file).Encode(data)
	if mode != "no file sync" {
		file.Sync()
	}
	os.Rename("new", "data")
	if directory, _ := os.Open("."); !strings.HasPrefix(mode, "no directory sync") {
		directory.Sync()
	}
	if mode == "no directory sync, but another" {
		other, _ := os.Create("other")
		other.WriteString("log")
		other.Sync()
	}
	os.Stderr.Sync() // A logger's Sync does this, and it makes nothing durable.
}

func afterConflict() {
	switch mode {
	case "panic":
		panic("conflict")
	case "hang":
		select {}
	case "echo", "storm":
		send("n0", "n1", fields{"type": "echo"})
	case "lag":
		send("n0", "observer", fields{"index": 1, "state": "a"})
	case "diverge":
		send("n0", "observer", fields{"index": 1, "state": "a"})
		send("n0", "observer", fields{"index": 1, "state": time.Now().String()})
	}
}

func misbehave() {
	switch mode {
	case "busy":
		for {
		}
	case "flood":
		for row := strings.Repeat("x", 1<<16); ; {
			fmt.Println(row)
		}
	case "deaf":
		select {}
	case "print":
		fmt.Println("starting")
	case "service":
		send("n0", "lin-kv", fields{"type": "read"})
	case "bad report":
		send("n0", "observer", fields{"role": "leader"})
	case "false promise", "bad vote", "promise without a log":
		report := fields{"role": "follower", "term": 1, "vote": "", "log": []int{}}
		if mode == "bad vote" {
			report["vote"] = 1
		} else if mode == "promise without a log" {
			delete(report, "log")
		}
		send("n0", "observer", report)
		send("n0", "n1", fields{"type": "vote", "raft_promise": fields{"type": "vote", "term": 1}})
	case "two leaders":
		send("n0", "observer", fields{"role": "leader", "term": 1})
	case "socket":
		_, err := net.Dial("tcp", "127.0.0.1:1") // On js/wasm, this never leaves the program.
		panic(err)
	case "files":
		fmt.Fprintln(os.Stderr, useFiles())
		os.Exit(1)
	case "look around":
		entries, _ := os.ReadDir("../..")
		panic(fmt.Sprint(os.Environ(), entries))
	}
}
