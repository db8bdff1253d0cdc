package history

import (
	"compress/gzip"
	"os"
	"testing"
	"time"
)

func TestTimeIsAllAccountedFor(t *testing.T) {
	file, err := os.Open("../explain/story/testdata/faststream-outbox.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	h, err := Read(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	spent, all := TimeByActivity(h), time.Duration(0)
	for _, duration := range spent {
		all += duration
	}
	if all != h[len(h)-1].At || spent[activityRecovery] < 100*time.Second || spent[activityFaults].Round(time.Second) != 2*time.Second || spent[activityProcessStarts] < 2*time.Second {
		t.Errorf("of %v: %v", h[len(h)-1].At, spent)
	}
}
