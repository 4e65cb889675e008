// Package linkv has what both example nodes share: Maelstrom's lin-kv protocol, a state machine
// and a journal.
package linkv

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
)

// Maelstrom's error codes.
const (
	Unavailable      = 11 // The request had no effect.
	Indeterminate    = 13
	KeyMissing       = 20
	ComparisonFailed = 22
)

type Message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body Body   `json:"body"`
}

type Body struct {
	Type      string          `json:"type"`
	MsgID     int64           `json:"msg_id,omitempty"`
	InReplyTo int64           `json:"in_reply_to,omitempty"`
	NodeIDs   []string        `json:"node_ids,omitempty"`
	Key       int             `json:"key,omitempty"`
	Value     *int            `json:"value,omitempty"`
	From      int             `json:"from,omitempty"`
	To        int             `json:"to,omitempty"`
	Code      int             `json:"code,omitempty"`
	Text      string          `json:"text,omitempty"`
	Raft      json.RawMessage `json:"raft,omitempty"`
	Proto     []byte          `json:"proto,omitempty"`
	Snapshot  []byte          `json:"snapshot,omitempty"`
	Promise   *Promise        `json:"raft_promise,omitempty"`
}

// A Promise tells the test that a message is a "campaign", a granted "vote" or an "ack".
type Promise struct {
	Type  string `json:"type"`
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Self is the name of this node.
var Self string

func Check(err error) {
	if err != nil {
		panic(err)
	}
}

func Must[T any](value T, err error) T {
	Check(err)
	return value
}

func Encode(value any) []byte { return Must(json.Marshal(value)) }

func Decode[T any](data []byte) (value T) {
	Check(json.Unmarshal(data, &value))
	return value
}

// Listen waits for the init message, and returns it with a channel of all later messages.
func Listen() (Message, <-chan Message) {
	inbox := make(chan Message)
	go func() {
		input := bufio.NewReader(os.Stdin)
		for {
			line, err := input.ReadBytes('\n')
			if err != nil {
				os.Exit(0)
			}
			inbox <- Decode[Message](line)
		}
	}()
	first := <-inbox
	Self = first.Dest
	return first, inbox
}

func Send(dest string, body any) {
	os.Stdout.WriteString(`{"src":"` + Self + `","dest":"` + dest + `","body":` + string(Encode(body)) + "}\n")
}

func (m Message) Reply(body Body) {
	body.InReplyTo = m.Body.MsgID
	Send(m.Src, body)
}

func (m Message) Acknowledge() { m.Reply(Body{Type: m.Body.Type + "_ok"}) }

func (m Message) Fail(code int, text string) { m.Reply(Body{Type: "error", Code: code, Text: text}) }

// Machine is the replicated state.
type Machine struct {
	Index uint64
	Data  map[int]int
}

func (m *Machine) Run(request Body) Body {
	value, exists := m.Data[request.Key]
	switch {
	case request.Type == "write":
		m.Data[request.Key] = *request.Value
	case !exists:
		return Body{Type: "error", Code: KeyMissing}
	case request.Type == "read":
		return Body{Type: "read_ok", Value: &value}
	case value != request.From:
		return Body{Type: "error", Code: ComparisonFailed}
	default:
		m.Data[request.Key] = request.To
	}
	return Body{Type: request.Type + "_ok"}
}

// Report lets the test compare this state with that of other nodes at the same index.
func (m *Machine) Report() {
	Send("observer", map[string]any{"index": m.Index, "state": fmt.Sprint(m.Data)})
}

// OpenJournal replays the saved records, and returns a function that saves and applies another.
func OpenJournal[Record any](apply func(Record)) func(Record) {
	name := Self + ".journal"
	file := Must(os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644))
	saved := Must(os.ReadFile(name))
	// A crash may have cut the last record short, or left pages of zeros in it.
	intact, _, _ := bytes.Cut(saved, []byte{0})
	if end := bytes.LastIndexByte(intact, '\n') + 1; end < len(saved) {
		saved = saved[:end]
		Check(file.Truncate(int64(end)))
	}
	for line := range bytes.Lines(saved) {
		apply(Decode[Record](line))
	}
	return func(record Record) {
		Must(file.Write(append(Encode(record), '\n')))
		Check(file.Sync())
		apply(record)
	}
}

// Setting returns a number from the environment, where a plan puts what it has drawn.
func Setting(name string, fallback int) int {
	if text := os.Getenv(name); text != "" {
		return Must(strconv.Atoi(text))
	}
	return fallback
}
