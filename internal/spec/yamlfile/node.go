package yamlfile

import (
	"strconv"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// mappingPairs returns the key-value pairs of a mapping. It accepts both node types that the YAML library uses for
// a mapping.
func mappingPairs(node ast.Node) []*ast.MappingValueNode {
	switch n := node.(type) {
	case *ast.MappingNode:
		return n.Values
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{n}
	}
	return nil
}

// scalarText returns a scalar exactly as it is written, so that 8080 and 1.10 stay unchanged in a string field.
func scalarText(node ast.Node) (string, bool) {
	switch n := node.(type) {
	case *ast.StringNode:
		return n.Value, true
	case *ast.LiteralNode:
		return n.Value.Value, true
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		return node.GetToken().Value, true
	}
	return "", false
}

func isMapping(node ast.Node) bool {
	return node.Type() == ast.MappingType || node.Type() == ast.MappingValueType
}

func describeNode(node ast.Node) string {
	if word, ok := scalarText(node); ok {
		const maxLength = 40
		if len(word) > maxLength {
			word = word[:maxLength] + "..."
		}
		return strconv.Quote(word)
	}
	switch node.(type) {
	case *ast.SequenceNode:
		return "a list"
	case *ast.NullNode:
		return "empty"
	}
	return "a mapping"
}

// positionOf returns the position of a token, or the start of the file if the token has none.
func positionOf(t *token.Token) Position {
	if t == nil || t.Position == nil {
		return Position{1, 1}
	}
	return Position{t.Position.Line, t.Position.Column}
}

// positionOfPair returns the position of the value in a key-value pair. If the value is an indented block, the
// result is the position of the key.
func positionOfPair(pair *ast.MappingValueNode) Position {
	key := positionOf(pair.Key.GetToken())
	switch n := pair.Value.(type) {
	case nil, *ast.MappingValueNode:
		return key
	case *ast.MappingNode:
		if !n.IsFlowStyle {
			return key
		}
	case *ast.SequenceNode:
		if !n.IsFlowStyle {
			return key
		}
	}
	return positionOf(pair.Value.GetToken())
}

// isExplicitString reports whether a scalar is written in quotes or as a block string. The node's type is not
// enough to decide this, because the library also parses the unquoted number 1e9 as a string.
func isExplicitString(node ast.Node) bool {
	_, isLiteral := node.(*ast.LiteralNode)
	return isLiteral || node.GetToken().Type == token.SingleQuoteType || node.GetToken().Type == token.DoubleQuoteType
}
