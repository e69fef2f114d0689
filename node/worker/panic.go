package worker

import (
	"fmt"
	"runtime/debug"
)

// Panic is a panic that was recovered.
type Panic struct {
	Value any
	Stack []byte // of the goroutine in which it began
}

// Error has the stack too, since nothing else shows it when the panic is raised again.
func (p *Panic) Error() string { return fmt.Sprintf("%v\n%s", p.Value, p.Stack) }

// Catch calls a function, and returns its panic or nil.
func Catch(do func()) (p *Panic) {
	defer func() {
		switch value := recover().(type) {
		case nil:
		case *Panic:
			p = value
		default:
			p = &Panic{Value: value, Stack: debug.Stack()}
		}
	}()
	do()
	return nil
}
