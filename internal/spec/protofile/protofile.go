// Package protofile compiles a user's .proto file.
package protofile

import (
	"context"
	"path/filepath"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// ImportRule tells the user where [Compile] looks for imports.
const ImportRule = "each imported file must be found from that file's folder or from a folder above it"

// Compile returns the files that a file imports, and then the file itself, as protoc orders a descriptor set. It looks
// for an import in the file's folder and in each folder above it, because the root of the import paths is one of them.
func Compile(ctx context.Context, path string) ([]*descriptorpb.FileDescriptorProto, error) {
	roots := []string{filepath.Dir(path)}
	for dir := roots[0]; filepath.Dir(dir) != dir; dir = filepath.Dir(dir) {
		roots = append(roots, filepath.Dir(dir))
	}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{ImportPaths: roots})}
	compiled, err := compiler.Compile(ctx, filepath.Base(path))
	if err != nil {
		return nil, err
	}
	return appendWithImports(nil, compiled[0], map[string]bool{}), nil
}

func appendWithImports(files []*descriptorpb.FileDescriptorProto, file protoreflect.FileDescriptor, isListed map[string]bool) []*descriptorpb.FileDescriptorProto {
	if isListed[file.Path()] {
		return files
	}
	isListed[file.Path()] = true
	for i := range file.Imports().Len() {
		files = appendWithImports(files, file.Imports().Get(i).FileDescriptor, isListed)
	}
	return append(files, protodesc.ToFileDescriptorProto(file))
}
