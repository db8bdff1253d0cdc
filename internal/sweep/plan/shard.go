package plan

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"slices"
)

// CellsOfShard returns the cells of shard i of n, in their given order. Shards are numbered from 1. A cell's shard
// depends only on the cell's name. So two machines assign a cell to the same shard even if their recordings differ
// slightly. Every cell is in exactly one shard. If n is 1 or less, CellsOfShard returns all cells.
func CellsOfShard(cells []Cell, i, n int) []Cell {
	return slices.DeleteFunc(slices.Clone(cells), func(c Cell) bool { return n > 1 && hashName(0, c.String())%uint64(n) != uint64(i-1) })
}

// Shuffle returns the cells in a random order that ignores their ranks. The order depends only on the
// seed and the names, so the cells that two targets have in common come in the same order for both.
func Shuffle(cells []Cell, seed uint64) []Cell { return sortByHash(cells, seed, Cell.String) }

// sortByHash returns a copy of the list, sorted by the hashes of the elements' names.
func sortByHash[T any](list []T, seed uint64, name func(T) string) []T {
	return slices.SortedStableFunc(slices.Values(list), func(a, b T) int {
		x, y := name(a), name(b)
		return cmp.Or(cmp.Compare(hashName(seed, x), hashName(seed, y)), cmp.Compare(x, y))
	})
}

func hashName(seed uint64, name string) uint64 {
	h := fnv.New64a()
	h.Write(binary.LittleEndian.AppendUint64(nil, seed))
	h.Write([]byte(name))
	return splitMix64(h.Sum64())
}

// splitMix64 is the output function of the SplitMix64 generator. Different inputs give different outputs. The
// outputs of two similar inputs differ in about half of their bits.
func splitMix64(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
