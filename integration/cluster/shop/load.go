package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	// Each version has at least the keys item-0 to item-999.
	keys             = 1000
	clientsPerTarget = 6
	longestPause     = 800 * time.Millisecond
	timeout          = 10 * time.Second
)

// A tally counts the lookups of one target.
type tally struct {
	Answered int `json:"answered"`
	Failed   int `json:"failed"`
}

// A client never retries, and does not notice a closed connection before it uses it. Go's own client would hide both.
type client struct {
	keeps      bool
	connection net.Conn
	answers    *bufio.Reader
}

// load appends keys to each target, and serves the tallies. The clients of a target that begins with "kept+" keep their connections.
func load(targets []string) error {
	var lock sync.Mutex
	tallies := map[string]*tally{}
	for _, target := range targets {
		count := &tally{}
		tallies[target] = count
		url, keeps := strings.CutPrefix(target, "kept+")
		for range clientsPerTarget {
			go func() {
				user := client{keeps: keeps}
				for {
					time.Sleep(rand.N(longestPause))
					err := user.lookUp(url, fmt.Sprint("item-", rand.N(keys)))
					lock.Lock()
					if err == nil {
						count.Answered++
					} else {
						count.Failed++
						log.Println(target, err)
					}
					lock.Unlock()
				}
			}()
		}
	}
	return http.ListenAndServe(address, http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		lock.Lock()
		defer lock.Unlock()
		_ = json.NewEncoder(out).Encode(tallies)
	}))
}

func (user *client) lookUp(url, key string) error {
	request, err := http.NewRequest(http.MethodGet, url+key, nil)
	if err != nil {
		return err
	}
	if user.connection == nil {
		if user.connection, err = net.DialTimeout("tcp", request.URL.Host, timeout); err != nil {
			return err
		}
		user.answers = bufio.NewReader(user.connection)
	}
	isOpen, err := user.ask(request, key)
	if !isOpen || !user.keeps {
		_ = user.connection.Close()
		user.connection = nil
	}
	return err
}

func (user *client) ask(request *http.Request, key string) (isOpen bool, err error) {
	if err = user.connection.SetDeadline(time.Now().Add(timeout)); err != nil {
		return false, err
	}
	if err = request.Write(user.connection); err != nil {
		return false, err
	}
	answer, err := http.ReadResponse(user.answers, request)
	if err != nil {
		return false, err
	}
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return false, err
	}
	if answer.StatusCode != http.StatusOK || !strings.Contains(string(body), `"`+key+`"`) {
		return false, fmt.Errorf("%s: %s %.200s", key, answer.Status, body)
	}
	return !answer.Close, nil
}
