// Command reader follows a dataset in `make test-all SUITES=age`. For each line of input, it prints the price of item
// 0.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"hollowcast"
)

func main() {
	if err := follow(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func follow(url string) error {
	consumer, err := hollowcast.Open(context.Background(), url, hollowcast.Poll(time.Millisecond))
	if err != nil {
		return err
	}
	for questions := bufio.NewScanner(os.Stdin); questions.Scan(); {
		item, _ := consumer.State().Table("Item").Get(0)
		fmt.Println(item.Field("price").Int())
	}
	return consumer.Close()
}
