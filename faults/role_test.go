package faults

import "testing"

func TestTheInstanceOfANamedConsumer(t *testing.T) {
	link, err := ParseLink("consumers.billing.*/broker")
	if err != nil || !link.Is(Consumer) || !link.Is(ConsumerNamed("billing")) || link.Is(ConsumerNamed("stock")) {
		t.Fatalf("the link is %+v: %v", link, err)
	}
	if !link.Instance.Matches(ConsumerNamed("billing").Instance(1)) || link.Instance.Matches(ConsumerNamed("stock").Instance(1)) {
		t.Errorf("%s must match the replicas of its own program, and no others", link)
	}
	for _, text := range []string{"consumers.0", "consumers..0", "consumers.a.b.0", "consumers.a b.0", "consumers.billing"} {
		if in, err := ParseInstance(text); err == nil {
			t.Errorf("%q is read as %+v", text, in)
		}
	}
}
