// The readers in Go for table.py, which describes arguments and output.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"hollowcast"
)

type untagged struct{ UnitPrice int64 }

type snakeTag struct {
	UnitPrice int64 `json:"unit_price"`
}

type camelTag struct {
	UnitPrice int64 `json:"unitPrice"`
}

func read[T untagged | snakeTag | camelTag](url string, options ...hollowcast.Option) (string, error) {
	consumer, err := hollowcast.Open(context.Background(), url, options...)
	if err != nil {
		return "", err
	}
	defer func() { _ = consumer.Close() }()
	item, _, err := hollowcast.TableOf[T](consumer.State(), "Item").Get(1)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%d\t%s", untagged(item).UnitPrice, consumer.Status().UnfilledFields), nil
}

func main() {
	readers := map[string]func(string, ...hollowcast.Option) (string, error){
		"untagged": read[untagged], "snake-tag": read[snakeTag], "camel-tag": read[camelTag], "required": read[untagged],
	}
	for _, request := range os.Args[1:] {
		reader, url, _ := strings.Cut(request, "=")
		var options []hollowcast.Option
		if reader == "required" {
			options = append(options, hollowcast.RequireStruct[untagged]("Item"))
		}
		answer, err := readers[reader](url, options...)
		if err != nil {
			answer = "error\t" + strings.ReplaceAll(err.Error(), "\n", " ")
		}
		fmt.Println(answer)
	}
}
