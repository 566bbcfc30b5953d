// Package lines reads and writes the lines of words in which a reader talks to its agent.
package lines

import (
	"bufio"
	"fmt"
	"net/url"
	"strconv"
	"strings"
)

// Absent is the word for a value that does not exist.
const Absent = "-"

// Line is a line whose words are still encoded. The first word is its verb.
type Line []string

// Read returns the next line that has words.
func Read(input *bufio.Reader) (Line, error) {
	for {
		text, err := input.ReadString('\n')
		if err != nil {
			return nil, fmt.Errorf("cannot read from the agent: %w", err)
		}
		if line := strings.Fields(text); len(line) > 0 {
			return line, nil
		}
	}
}

// Word returns a word as it was sent, or Absent if the line is shorter.
func (l Line) Word(at int) string {
	if at >= len(l) {
		return Absent
	}
	return l[at]
}

// Text returns a decoded word, or "" for an absent one.
func (l Line) Text(at int) string {
	return Decode(l.Word(at))
}

// Number returns a word as a number, or 0 for an absent one.
func (l Line) Number(at int) uint64 {
	number, _ := strconv.ParseUint(l.Word(at), 10, 64)
	return number
}

// From returns the words from one position on.
func (l Line) From(at int) []string {
	return l[min(at, len(l)):]
}

// Decode decodes a word.
func Decode(word string) string {
	if word == Absent {
		return ""
	}
	// The word for the empty text is the only one that cannot be unescaped.
	text, _ := url.PathUnescape(word)
	return text
}

// Format encodes a line with its line feed.
func Format(verb string, texts ...string) string {
	line := []string{verb}
	for _, text := range texts {
		switch text {
		case "":
			line = append(line, "%")
		case Absent:
			line = append(line, "%2D")
		default:
			line = append(line, url.PathEscape(text))
		}
	}
	return strings.Join(line, " ") + "\n"
}
