package payload

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/protofile"
)

type protobufSchema struct {
	// file is where the registry's header counts the messages: the file that declares message, or else the user's own.
	file  protoreflect.FileDescriptor
	types *dynamicpb.Types
	// message is nil if the registry's header chooses among the messages of the file.
	message           protoreflect.MessageDescriptor
	hasRegistryHeader bool
}

func readProtobufSchema(ctx context.Context, f manifest.Format) (protobufSchema, error) {
	set, err := readDescriptors(ctx, f.Protobuf)
	if err != nil {
		return protobufSchema{}, err
	}
	files, err := protodesc.NewFiles(set)
	if err != nil {
		return protobufSchema{}, fmt.Errorf("%s is not complete: %w; write the descriptor set with protoc --include_imports, or with buf build", f.Protobuf, err)
	}
	s := protobufSchema{types: dynamicpb.NewTypes(files), hasRegistryHeader: f.Registry}
	if s.file, err = files.FindFileByPath(set.File[len(set.File)-1].GetName()); err != nil {
		return protobufSchema{}, err
	}
	switch own := s.file.Messages(); {
	case f.Message != "":
		// The package's name may be left out.
		for _, name := range []string{f.Message, string(s.file.Package()) + "." + f.Message} {
			if found, err := s.types.FindMessageByName(protoreflect.FullName(name)); err == nil {
				s.message, s.file = found.Descriptor(), found.Descriptor().ParentFile()
				return s, nil
			}
		}
		return protobufSchema{}, fmt.Errorf("there is no message %s; set event.format.message to a full name. %s", f.Message, listMessages(s.file))
	case own.Len() == 1 && !f.Registry:
		s.message = own.Get(0)
	case own.Len() == 0 || !f.Registry:
		return protobufSchema{}, fmt.Errorf("set event.format.message to the type of the body. %s", listMessages(s.file))
	}
	return s, nil
}

// readDescriptors returns at least one file. The last one imports the others.
func readDescriptors(ctx context.Context, path string) (*descriptorpb.FileDescriptorSet, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	set := &descriptorpb.FileDescriptorSet{}
	if filepath.Ext(path) == ".proto" {
		if set.File, err = protofile.Compile(ctx, path); err != nil {
			return nil, fmt.Errorf("the file cannot be compiled: %w; %s, or name a descriptor set", err, protofile.ImportRule)
		}
	} else if proto.Unmarshal(data, set) != nil || len(set.File) == 0 {
		return nil, fmt.Errorf("%s is no descriptor set; name a file that ends in .proto, or what protoc --include_imports --descriptor_set_out writes", path)
	}
	return set, nil
}

func listMessages(file protoreflect.FileDescriptor) string {
	const maxNames = 20
	var names []string
	for i := range min(file.Messages().Len(), maxNames) {
		names = append(names, string(file.Messages().Get(i).FullName()))
	}
	if len(names) == 0 {
		return file.Path() + " declares no message"
	}
	return file.Path() + " declares " + strings.Join(slices.Sorted(slices.Values(names)), ", ")
}

func (s protobufSchema) toJSON(data []byte) (_ []byte, err error) {
	message := s.message
	if s.hasRegistryHeader {
		var indexes []int64
		if indexes, data, err = cutProtobufRegistryHeader(data); err == nil {
			message, err = s.messageAt(indexes)
		}
		if err != nil {
			return nil, err
		}
		// Protobuf's data has no names, so a message of another type would often be read without an error.
		if s.message != nil && message.FullName() != s.message.FullName() {
			return nil, manifest.ErrOtherType
		}
	}
	document, err := (&protobufConverter{types: s.types}).decode(message, data, 0)
	if err != nil {
		return nil, err
	}
	return marshal(document)
}

// cutProtobufRegistryHeader also returns the position of the message's type: its index among the messages of the file,
// and then among those that are nested in each other. An empty list stands for the file's first message.
func cutProtobufRegistryHeader(data []byte) (indexes []int64, rest []byte, err error) {
	if rest, err = cutRegistryHeader(data); err != nil {
		return nil, nil, err
	}
	cutNumber := func() int64 {
		number, size := binary.Varint(rest)
		if size <= 0 || number < 0 {
			err = errors.New("the registry's header does not end with the position of a message")
			return 0
		}
		rest = rest[size:]
		return number
	}
	for count := cutNumber(); count > 0 && err == nil; count-- {
		if len(indexes) == maxDepth {
			return nil, nil, errTooDeep
		}
		indexes = append(indexes, cutNumber())
	}
	if len(indexes) == 0 {
		indexes = []int64{0}
	}
	return indexes, rest, err
}

func (s protobufSchema) messageAt(indexes []int64) (message protoreflect.MessageDescriptor, _ error) {
	among := s.file.Messages()
	for _, i := range indexes {
		if i >= int64(among.Len()) {
			return nil, fmt.Errorf("the registry's header names the message at %v, which %s lacks", indexes, s.file.Path())
		}
		message = among.Get(int(i))
		among = message.Messages()
	}
	return message, nil
}
