package tracer

import (
	"bytes"
	"debug/elf"
	"debug/gosym"
	"encoding/binary"
	"go/version"
	"iter"
	"sort"

	"github.com/outboxtest/outboxtest/internal/host/callsite"
)

// The offsets below are those of the runtime's types in these releases.
const oldestGo, newestGo = "go1.20", "go1.27"

const (
	headerValuesOffset, headerFunctionsOffset = 56, 64        // in pcHeader
	moduleText                                = 22 * wordSize // in moduledata
	funcStackSizes, funcTableCount            = 16, 28        // in _func
	funcTables                                = 44
	inlineIndexTable, inlineTreeData          = 2, 3 // PCDATA_InlTreeIndex and FUNCDATA_InlTree
	inlinedCallSize, inlinedCallParent        = 16, 8
)

// moduleFunctionData returns the offset of gofunc in moduledata. Go 1.27 put three more words before it.
func moduleFunctionData(language string) uint64 {
	if version.Compare(language, "go1.27") < 0 {
		return 40 * wordSize
	}
	return 43 * wordSize
}

// goTable reads the tables that even a stripped binary has. Package gosym does not know inlined calls, so it would miss the
// user's line wherever a library's small method is inlined into it.
type goTable struct {
	symbols           *gosym.Table
	functions, values []byte
	functionData      []byte
}

// openGoTable returns nil for a position-independent executable, and for one that it cannot read.
func openGoTable(path, language string) *goTable {
	file, err := elf.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	section := file.Section(".gopclntab")
	if section == nil || file.Type != elf.ET_EXEC {
		return nil
	}
	table, module := dataFrom(file, section.Addr), findModule(file, section.Addr)
	symbols, err := gosym.NewTable(nil, gosym.NewLineTable(table, number(module, moduleText, wordSize)))
	if err != nil || module == nil {
		return nil
	}
	return &goTable{
		symbols: symbols, functionData: dataFrom(file, number(module, moduleFunctionData(language), wordSize)),
		functions: from(table, number(table, headerFunctionsOffset, wordSize)), values: from(table, number(table, headerValuesOffset, wordSize)),
	}
}

// findModule returns the runtime's moduledata, which begins with the address of the table.
func findModule(file *elf.File, table uint64) []byte {
	for _, name := range []string{".go.module", ".noptrdata"} {
		if section := file.Section(name); section != nil {
			data, _ := section.Data()
			if i := bytes.Index(data, binary.LittleEndian.AppendUint64(nil, table)); i >= 0 {
				return data[i:]
			}
		}
	}
	return nil
}

// dataFrom returns the bytes from an address to the end of its section.
func dataFrom(file *elf.File, address uint64) []byte {
	for _, s := range file.Sections {
		if s.Addr != 0 && s.Addr <= address && address < s.Addr+s.Size {
			data, _ := s.Data()
			return from(data, address-s.Addr)
		}
	}
	return nil
}

func from(data []byte, offset uint64) []byte { return data[min(offset, uint64(len(data))):] }

// number reads zeros beyond the end of the data.
func number(data []byte, offset uint64, size int) uint64 {
	var word [wordSize]byte
	copy(word[:size], from(data, offset))
	return binary.LittleEndian.Uint64(word[:])
}

// descriptorOf returns the function's _func.
func (t *goTable) descriptorOf(f *gosym.Func) []byte {
	index := sort.Search(len(t.symbols.Funcs), func(i int) bool { return t.symbols.Funcs[i].Entry >= f.Entry })
	return from(t.functions, number(t.functions, uint64(index)*8+4, 4))
}

// ranges decodes a table of values. It yields the end of each range of a function's code, and the value in that range.
func (t *goTable) ranges(offset uint64) iter.Seq2[uint64, int64] {
	return func(yield func(uint64, int64) bool) {
		r, end, value := bytes.NewReader(from(t.values, offset)), uint64(0), int64(-1)
		for offset != 0 {
			change, _ := binary.ReadVarint(r)
			length, err := binary.ReadUvarint(r)
			if err != nil || change == 0 && end > 0 {
				return
			}
			if end, value = end+length, value+change; !yield(end, value) {
				return
			}
		}
	}
}

func (t *goTable) valueAt(table, offset uint64) int64 {
	for end, value := range t.ranges(table) {
		if offset < end {
			return value
		}
	}
	return -1
}

// afterStackCheck returns the address at which a function saves its frame pointer, or else its entry. The entry runs twice
// if the stack has to grow.
func (t *goTable) afterStackCheck(f *gosym.Func) uint64 {
	sizes := number(t.descriptorOf(f), funcStackSizes, 4)
	for end := range t.ranges(sizes) {
		if t.valueAt(sizes, end) == wordSize {
			return f.Entry + end - 1 // PUSHQ BP is one byte long
		}
	}
	return f.Entry
}

// framesAt returns the line of an instruction, and then the lines into which it was inlined. It returns nil in any doubt.
func (t *goTable) framesAt(pc uint64) (frames []callsite.Frame) {
	f := t.symbols.PCToFunc(pc)
	if f == nil {
		return nil
	}
	descriptor, indexes := t.descriptorOf(f), uint64(0)
	tableCount := number(descriptor, funcTableCount, 4)
	if tableCount > inlineIndexTable {
		indexes = number(descriptor, funcTables+4*inlineIndexTable, 4)
	}
	tree := from(t.functionData, number(descriptor, funcTables+4*(tableCount+inlineTreeData), 4))
	for range maxGoFrames {
		file, line, _ := t.symbols.PCToLine(pc)
		frames = append(frames, callsite.Frame{File: file, Line: line})
		index := t.valueAt(indexes, pc-f.Entry)
		if index < 0 {
			return frames
		}
		if pc = f.Entry + number(tree, uint64(index)*inlinedCallSize+inlinedCallParent, 4); pc == f.Entry || pc >= f.End {
			break
		}
	}
	return nil
}
