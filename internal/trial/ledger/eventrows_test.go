package ledger

import (
	"maps"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestARowBelongsToTheOrderOfItsTransaction(t *testing.T) {
	change := func(kind, table, id string, orders ...string) outboxrow.Change {
		c := outboxrow.NewChange(kind, table, table, "id[integer]:"+id)
		c.Orders = orders
		return c
	}
	mail := func(id string, orders ...string) outboxrow.Change {
		return change(outboxrow.Insert, "mails", id, orders...)
	}
	commits := [][]outboxrow.Change{
		{mail("2"), change(outboxrow.Insert, "orders", "1", "o1"), mail("3")},
		{change(outboxrow.Update, "orders", "2", manifest.TokenOf("pay", "o2", 1)), mail("1")},
		{change(outboxrow.Delete, "mails", "2"), mail("4")},
		{mail("5", "o3"), mail("6", "o4"), mail("7")},
		{mail("8")},
	}
	want := map[string]string{
		"mails.id=1": "o2", "mails.id=2": "o1", "mails.id=3": "o1", "mails.id=4": "o1", "mails.id=5": "o3", "mails.id=6": "o4", "mails.id=7": "", "mails.id=8": "",
	}
	if got, hasColumn := (eventRows{"mails.id", "id", []string{"mails"}}).findOrders(commits); !hasColumn || !maps.Equal(got, want) {
		t.Errorf("the orders are %v, want %v", got, want)
	}
	if _, hasColumn := (eventRows{"mails.key", "key", []string{"mails"}}).findOrders(commits); hasColumn {
		t.Error("a column that no row has was accepted")
	}
}
