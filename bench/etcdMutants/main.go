// Rewrites a copy of a Go module so that one binary holds thousands of small bugs. A mutant drops
// one statement, or never takes one "if". It prints a line for each mutant.
//
//	etcdMutants MODULE_DIR MODULE_PATH PACKAGE_DIR...
//
// In the binary, MUTANT="N M" switches mutants on, and MUTANT_HITS=FILE records the reached ones.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const switchSource = `package zmut

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
)

var hitsFile = os.Getenv("MUTANT_HITS")
var isReached [20000]atomic.Bool
var isOn = func() (set [20000]bool) {
	for _, word := range strings.Fields(os.Getenv("MUTANT")) {
		n, _ := strconv.Atoi(word)
		set[n] = true
	}
	return
}()

func On(n int) bool {
	if hitsFile != "" && !isReached[n].Load() && !isReached[n].Swap(true) {
		if f, err := os.OpenFile(hitsFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644); err == nil {
			fmt.Fprintln(f, n)
			f.Close()
		}
	}
	return isOn[n]
}
`

// Logging, metrics, tracing, locks, assertions and plain error handling get no mutants.
var (
	plumbing    = regexp.MustCompile(`(?i)\blg\b|logger|zap\.|\.Inc\(|\.Dec\(|\.Observe\(|Gauge|Counter|Total|Sec\b|trace|span|[lL]ock\(\)|panic\(|verify\.|wg\.|cancel\(\)|\.Stop\(\)|\.Close\(\)|metric|report|\.Set\(|took|Duration|time\.Since`)
	errorCheck  = regexp.MustCompile(`(?i)err\w* [!=]= nil`)
	onlyLogs    = regexp.MustCompile(`^\{\s*(\S*lg\S*\.|panic\()`)
	skippedFile = regexp.MustCompile(`_test\.go|\.pb\.|metrics|testing|config_`)
)

var templates = map[string]string{"drop": "if !zmut.On(%d) { %s }", "never": "!zmut.On(%d) && bool(%s)"}

var mutantCount int

type edit struct {
	from, to int
	text     string
}

type sourceFile struct {
	name  string
	text  []byte
	set   *token.FileSet
	edits []edit
}

func (f *sourceFile) offset(p token.Pos) int { return f.set.Position(p).Offset }

func (f *sourceFile) textOf(n ast.Node) string {
	return string(f.text[f.offset(n.Pos()):f.offset(n.End())])
}

func (f *sourceFile) mutate(n ast.Node, kind string) {
	old := f.textOf(n)
	// A function literal has mutants of its own, and edits must not overlap.
	if plumbing.MatchString(old) || strings.Contains(old, "func(") {
		return
	}
	mutantCount++
	text := fmt.Sprintf(templates[kind], mutantCount, old)
	f.edits = append(f.edits, edit{f.offset(n.Pos()), f.offset(n.End()), text})
	line := f.set.Position(n.Pos()).Line
	fmt.Printf("%d\t%s\t%s:%d\t%s\n", mutantCount, kind, f.name, line, strings.Join(strings.Fields(old), " "))
}

func (f *sourceFile) mutateAll(statements []ast.Stmt) {
	for _, statement := range statements {
		switch s := statement.(type) {
		case *ast.ExprStmt, *ast.IncDecStmt:
			f.mutate(s, "drop")
		case *ast.AssignStmt:
			if s.Tok != token.DEFINE && !strings.Contains(strings.ToLower(f.textOf(s)), "err") {
				f.mutate(s, "drop")
			}
		case *ast.IfStmt:
			if !errorCheck.MatchString(f.textOf(s.Cond)) && !onlyLogs.MatchString(f.textOf(s.Body)) {
				f.mutate(s.Cond, "never")
			}
		}
	}
}

func (f *sourceFile) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.FuncDecl:
		return n.Name.Name != "init" && n.Name.Name != "String"
	case *ast.BlockStmt:
		f.mutateAll(n.List)
	case *ast.CaseClause:
		f.mutateAll(n.Body)
	case *ast.CommClause:
		f.mutateAll(n.Body)
	}
	return true
}

func rewrite(name, module string) {
	text, err := os.ReadFile(name)
	check(err)
	f := sourceFile{name: name, text: text, set: token.NewFileSet()}
	tree, err := parser.ParseFile(f.set, name, text, 0)
	check(err)
	ast.Inspect(tree, f.visit)
	if len(f.edits) == 0 {
		return
	}
	end := f.offset(tree.Name.End())
	f.edits = append(f.edits, edit{end, end, fmt.Sprintf("; import %q", module+"/zmut")})
	slices.SortFunc(f.edits, func(a, b edit) int { return b.from - a.from })
	for _, e := range f.edits {
		text = slices.Replace(text, e.from, e.to, []byte(e.text)...)
	}
	check(os.WriteFile(name, text, 0o666))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	check(os.Chdir(os.Args[1]))
	check(os.MkdirAll("zmut", 0o777))
	check(os.WriteFile(filepath.Join("zmut", "zmut.go"), []byte(switchSource), 0o666))
	for _, directory := range os.Args[3:] {
		names, err := filepath.Glob(filepath.Join(directory, "*.go"))
		check(err)
		for _, name := range names {
			if !skippedFile.MatchString(filepath.Base(name)) {
				rewrite(name, os.Args[2])
			}
		}
	}
}
