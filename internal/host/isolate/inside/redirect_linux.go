package inside

import (
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"
)

// These numbers come from linux/netfilter/nf_tables.h and linux/netfilter.h. Package unix lacks them.
const (
	nftaSocketKey        = 1
	nftaSocketDreg       = 2
	nftSocketTransparent = 0
	nftaTproxyFamily     = 1
	nftaTproxyRegAddr    = 2
	nftaTproxyRegPort    = 3
	nfAccept             = 1
)

// ipVersion holds what the rules need to know about IPv4 or IPv6.
type ipVersion struct {
	family            uint8
	destinationOffset uint32 // in the packet's header
	loopback          []byte
	// ownPrefixes are the first bytes of the addresses at which a program means itself.
	ownPrefixes [][]byte
}

func ipv4() ipVersion {
	return ipVersion{unix.NFPROTO_IPV4, 16, []byte{127, 0, 0, 1}, [][]byte{{127}, ownAddr()}}
}

func ipv6() ipVersion {
	loopback := []byte{15: 1}
	return ipVersion{unix.NFPROTO_IPV6, 24, loopback, [][]byte{loopback}}
}

// redirectConnections gives every new TCP connection to the harness's listener, except one by which the program reaches
// itself. In the words of nft(8), these are the rules for the first packet of a connection:
//
//	ip daddr 127.0.0.0/8 tcp dport OWN-PORT accept
//	ip daddr 127.0.0.0/8 socket transparent 0 accept
//	tproxy to 127.0.0.1:1
//
// So payments.example:8080 is not the program itself, even if the program listens on port 8080 of all addresses.
func redirectConnections(v ipVersion, ownPort int) error {
	const name = "outboxtest\x00"
	const portOffset, flagsOffset, syn, ack = 2, 13, 0x02, 0x10 // in the TCP header
	message := func(kind uint16, attributes ...[]byte) netlinkMessage {
		return netlinkMessage{unix.NFNL_SUBSYS_NFTABLES<<8 | kind, unix.NLM_F_CREATE | unix.NLM_F_APPEND, [4]byte{v.family}, slices.Concat(attributes...)}
	}
	isFirstPacket := slices.Concat(
		expression("meta", number(unix.NFTA_META_KEY, unix.NFT_META_L4PROTO), number(unix.NFTA_META_DREG, unix.NFT_REG_1)), equals([]byte{unix.IPPROTO_TCP}),
		load(unix.NFT_PAYLOAD_TRANSPORT_HEADER, flagsOffset, 1), keepBits(syn|ack), equals([]byte{syn}))
	rule := func(expressions ...[]byte) netlinkMessage {
		return message(unix.NFT_MSG_NEWRULE, attribute(unix.NFTA_RULE_TABLE, []byte(name)), attribute(unix.NFTA_RULE_CHAIN, []byte(name)),
			nested(unix.NFTA_RULE_EXPRESSIONS, isFirstPacket, slices.Concat(expressions...)))
	}
	port := func(n int) []byte { return binary.BigEndian.AppendUint16(nil, uint16(n)) }
	accept := store(unix.NFT_REG_VERDICT, nested(unix.NFTA_DATA_VERDICT, number(unix.NFTA_VERDICT_CODE, nfAccept)))
	batchHeader := [4]byte{3: unix.NFNL_SUBSYS_NFTABLES}

	batch := []netlinkMessage{
		{kind: unix.NFNL_MSG_BATCH_BEGIN, header: batchHeader},
		message(unix.NFT_MSG_NEWTABLE, attribute(unix.NFTA_TABLE_NAME, []byte(name))),
		message(unix.NFT_MSG_NEWCHAIN, attribute(unix.NFTA_CHAIN_TABLE, []byte(name)), attribute(unix.NFTA_CHAIN_NAME, []byte(name)),
			nested(unix.NFTA_CHAIN_HOOK, number(unix.NFTA_HOOK_HOOKNUM, unix.NF_INET_PRE_ROUTING), number(unix.NFTA_HOOK_PRIORITY, 0))),
	}
	for _, prefix := range v.ownPrefixes {
		isOwnAddress := slices.Concat(load(unix.NFT_PAYLOAD_NETWORK_HEADER, v.destinationOffset, uint32(len(prefix))), equals(prefix))
		batch = append(batch,
			rule(isOwnAddress, load(unix.NFT_PAYLOAD_TRANSPORT_HEADER, portOffset, 2), equals(port(ownPort)), accept),
			rule(isOwnAddress, expression("socket", number(nftaSocketKey, nftSocketTransparent), number(nftaSocketDreg, unix.NFT_REG_1)), equals([]byte{0}), accept))
	}
	return askKernel(unix.NETLINK_NETFILTER, append(batch,
		rule(store(unix.NFT_REG_1, attribute(unix.NFTA_DATA_VALUE, v.loopback)), store(unix.NFT_REG_2, attribute(unix.NFTA_DATA_VALUE, port(CatchAllPort))),
			expression("tproxy", number(nftaTproxyFamily, uint32(v.family)), number(nftaTproxyRegAddr, unix.NFT_REG_1), number(nftaTproxyRegPort, unix.NFT_REG_2))),
		netlinkMessage{kind: unix.NFNL_MSG_BATCH_END, header: batchHeader})...)
}

func number(kind uint16, n uint32) []byte {
	return attribute(kind, binary.BigEndian.AppendUint32(nil, n))
}

func nested(kind uint16, attributes ...[]byte) []byte {
	return attribute(kind|unix.NLA_F_NESTED, attributes...)
}

// expression encodes one instruction of a rule.
func expression(name string, attributes ...[]byte) []byte {
	return nested(unix.NFTA_LIST_ELEM, attribute(unix.NFTA_EXPR_NAME, []byte(name+"\x00")), nested(unix.NFTA_EXPR_DATA, attributes...))
}

// load copies bytes of the packet into the first register.
func load(header, offset, length uint32) []byte {
	return expression("payload", number(unix.NFTA_PAYLOAD_DREG, unix.NFT_REG_1), number(unix.NFTA_PAYLOAD_BASE, header),
		number(unix.NFTA_PAYLOAD_OFFSET, offset), number(unix.NFTA_PAYLOAD_LEN, length))
}

// keepBits clears the other bits of the byte in the first register.
func keepBits(mask byte) []byte {
	return expression("bitwise", number(unix.NFTA_BITWISE_SREG, unix.NFT_REG_1), number(unix.NFTA_BITWISE_DREG, unix.NFT_REG_1), number(unix.NFTA_BITWISE_LEN, 1),
		nested(unix.NFTA_BITWISE_MASK, attribute(unix.NFTA_DATA_VALUE, []byte{mask})), nested(unix.NFTA_BITWISE_XOR, attribute(unix.NFTA_DATA_VALUE, []byte{0})))
}

// equals ends the rule unless the first register holds the value.
func equals(value []byte) []byte {
	return expression("cmp", number(unix.NFTA_CMP_SREG, unix.NFT_REG_1), number(unix.NFTA_CMP_OP, unix.NFT_CMP_EQ),
		nested(unix.NFTA_CMP_DATA, attribute(unix.NFTA_DATA_VALUE, value)))
}

func store(register uint32, data []byte) []byte {
	return expression("immediate", number(unix.NFTA_IMMEDIATE_DREG, register), nested(unix.NFTA_IMMEDIATE_DATA, data))
}
