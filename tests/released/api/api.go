// Command api prints the exported API of the module in the current folder, with one promise on each line.
// It leaves out the names of parameters, which no caller can depend on.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// Only the package itself can use a definition with such a name, as that of Option.
var privateName = regexp.MustCompile(`\w\.[a-z]`)

func main() {
	list := exec.Command("go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}", "./...")
	list.Stderr = os.Stderr
	packages, err := list.Output()
	if err != nil {
		log.Fatal(err)
	}
	for line := range strings.Lines(string(packages)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		if slices.Contains(strings.Split(path, "/"), "internal") {
			continue
		}
		open := func(string) (io.ReadCloser, error) { return os.Open(file) }
		found, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import(path)
		if err != nil {
			log.Fatal(err)
		}
		for _, name := range found.Scope().Names() {
			if token.IsExported(name) {
				printObject(path+"."+name, found.Scope().Lookup(name))
			}
		}
	}
}

func printObject(name string, object types.Object) {
	switch object := object.(type) {
	case *types.Const:
		fmt.Println("const", name, text(object.Type()), "=", object.Val().ExactString())
	case *types.Var:
		fmt.Println("var", name, text(object.Type()))
	case *types.Func:
		fmt.Println("func", name+signature(object.Signature()))
	case *types.TypeName:
		printType(name, object.Type())
	}
}

func printType(name string, of types.Type) {
	// This has the type parameters.
	fmt.Println("type", text(of))
	if types.Comparable(of) {
		fmt.Println("type", name, "is comparable")
	}
	switch underlying := of.Underlying().(type) {
	case *types.Struct:
		for field := range underlying.Fields() {
			if field.Exported() {
				fmt.Println("field", name+"."+field.Name(), text(field.Type()))
			}
		}
	default:
		// An interface is one line, because a new method would break its implementations.
		if definition := text(underlying); !privateName.MatchString(definition) {
			fmt.Println("type", name, "is", definition)
		}
	}
	ofValue := types.NewMethodSet(of)
	for selection := range types.NewMethodSet(types.NewPointer(of)).Methods() {
		if method := selection.Obj().(*types.Func); method.Exported() {
			receiver := "*" + name
			if ofValue.Lookup(nil, method.Name()) != nil {
				receiver = name
			}
			fmt.Printf("method (%s) %s%s\n", receiver, method.Name(), signature(method.Signature()))
		}
	}
}

func text(of types.Type) string {
	if function, ok := of.(*types.Signature); ok {
		return "func" + signature(function)
	}
	return types.TypeString(of, nil)
}

func signature(function *types.Signature) string {
	var generics, inputs, outputs []string
	for parameter := range function.TypeParams().TypeParams() {
		generics = append(generics, text(parameter)+" "+text(parameter.Constraint()))
	}
	for input := range function.Params().Variables() {
		inputs = append(inputs, text(input.Type()))
	}
	if last := len(inputs) - 1; function.Variadic() {
		inputs[last] = "..." + strings.TrimPrefix(inputs[last], "[]")
	}
	for output := range function.Results().Variables() {
		outputs = append(outputs, text(output.Type()))
	}
	result := "(" + strings.Join(inputs, ", ") + ")"
	if generics != nil {
		result = "[" + strings.Join(generics, ", ") + "]" + result
	}
	if outputs != nil {
		result += " (" + strings.Join(outputs, ", ") + ")"
	}
	return result
}
