package brokers

import "strings"

// Reword returns a sentence about "the broker" in the words of this destination. A message is written once, for a
// broker, and reworded where it leaves its package. Names such as relay.0/broker and broker.topics stay as they are.
func (d Descriptor) Reword(text string) string {
	if d.Noun == "" || !strings.Contains(text, "he broker") {
		return text
	}
	return strings.NewReplacer(
		"he broker's log holds", "he "+d.Noun+" has accepted",
		"is in the broker's log", "was accepted by the "+d.Noun,
		"its event never reached the broker's log", "the "+d.Noun+" never accepted its event",
		"he broker", "he "+d.Noun,
	).Replace(text)
}

// RewordAll rewords each of the texts in place.
func (d Descriptor) RewordAll(texts []string) {
	for i, text := range texts {
		texts[i] = d.Reword(text)
	}
}
