package inside

import (
	"encoding/binary"
	"os"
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
	return ipVersion{unix.NFPROTO_IPV4, 16, []byte{127, 0, 0, 1}, [][]byte{{127}, OwnAddr(os.Getpid())}}
}

func ipv6() ipVersion {
	loopback := []byte{15: 1}
	return ipVersion{unix.NFPROTO_IPV6, 24, loopback, [][]byte{loopback}}
}

// redirectByTproxy gives every new TCP connection to the harness's listener, except one by which the program reaches
// itself. In the words of nft(8), these are the rules for the first packet of a connection:
//
//	ip daddr 127.0.0.0/8 tcp dport OWN-PORT accept
//	ip daddr 127.0.0.0/8 socket transparent 0 accept
//	tproxy to 127.0.0.1:1
//
// So payments.example:8080 is not the program itself, even if the program listens on port 8080 of all addresses.
func redirectByTproxy(v ipVersion, ownPort int) error {
	const flagsOffset, syn, ack = 13, 0x02, 0x10 // in the TCP header
	isFirstPacket := slices.Concat(isTCP(), load(unix.NFT_PAYLOAD_TRANSPORT_HEADER, flagsOffset, 1), keepBits(syn|ack), equals([]byte{syn}))
	hasOwnListener := slices.Concat(expression("socket", number(nftaSocketKey, nftSocketTransparent), number(nftaSocketDreg, unix.NFT_REG_1)), equals([]byte{0}))
	var rules [][]byte
	for _, prefix := range v.ownPrefixes {
		isOwn := slices.Concat(isFirstPacket, v.isTo(prefix))
		rules = append(rules, slices.Concat(isOwn, isToPort(ownPort), accept()), slices.Concat(isOwn, hasOwnListener, accept()))
	}
	return v.createChain("filter", unix.NF_INET_PRE_ROUTING, append(rules, slices.Concat(isFirstPacket,
		store(unix.NFT_REG_1, attribute(unix.NFTA_DATA_VALUE, v.loopback)), storeCatchAllPort(unix.NFT_REG_2),
		expression("tproxy", number(nftaTproxyFamily, uint32(v.family)), number(nftaTproxyRegAddr, unix.NFT_REG_1), number(nftaTproxyRegPort, unix.NFT_REG_2)))))
}

// redirectByNAT is for a kernel without tproxy. Its rules cannot see where the program listens, so the harness tries that
// with a marked socket:
//
//	ip daddr 127.0.0.0/8 tcp dport OWN-PORT accept
//	meta mark 1 accept
//	meta l4proto tcp redirect to :1
func redirectByNAT(v ipVersion, ownPort int) error {
	var rules [][]byte
	for _, prefix := range v.ownPrefixes {
		rules = append(rules, slices.Concat(isTCP(), v.isTo(prefix), isToPort(ownPort), accept()))
	}
	return v.createChain("nat", unix.NF_INET_LOCAL_OUT, append(rules,
		slices.Concat(loadMeta(unix.NFT_META_MARK), equals(binary.NativeEndian.AppendUint32(nil, DirectMark)), accept()),
		slices.Concat(isTCP(), storeCatchAllPort(unix.NFT_REG_1), expression("redir", number(unix.NFTA_REDIR_REG_PROTO_MIN, unix.NFT_REG_1)))))
}

// createChain changes nothing if the kernel lacks an expression of a rule.
func (v ipVersion) createChain(kind string, hook uint32, rules [][]byte) error {
	name := []byte("outboxtest\x00")
	message := func(kind uint16, attributes ...[]byte) netlinkMessage {
		return netlinkMessage{unix.NFNL_SUBSYS_NFTABLES<<8 | kind, unix.NLM_F_CREATE | unix.NLM_F_APPEND, [4]byte{v.family}, slices.Concat(attributes...)}
	}
	batchHeader := [4]byte{3: unix.NFNL_SUBSYS_NFTABLES}
	batch := []netlinkMessage{
		{kind: unix.NFNL_MSG_BATCH_BEGIN, header: batchHeader},
		message(unix.NFT_MSG_NEWTABLE, attribute(unix.NFTA_TABLE_NAME, name)),
		message(unix.NFT_MSG_NEWCHAIN, attribute(unix.NFTA_CHAIN_TABLE, name), attribute(unix.NFTA_CHAIN_NAME, name), attribute(unix.NFTA_CHAIN_TYPE, []byte(kind+"\x00")),
			nested(unix.NFTA_CHAIN_HOOK, number(unix.NFTA_HOOK_HOOKNUM, hook), number(unix.NFTA_HOOK_PRIORITY, 0))),
	}
	for _, rule := range rules {
		batch = append(batch, message(unix.NFT_MSG_NEWRULE, attribute(unix.NFTA_RULE_TABLE, name), attribute(unix.NFTA_RULE_CHAIN, name), nested(unix.NFTA_RULE_EXPRESSIONS, rule)))
	}
	return askKernel(unix.NETLINK_NETFILTER, append(batch, netlinkMessage{kind: unix.NFNL_MSG_BATCH_END, header: batchHeader})...)
}

func (v ipVersion) isTo(prefix []byte) []byte {
	return slices.Concat(load(unix.NFT_PAYLOAD_NETWORK_HEADER, v.destinationOffset, uint32(len(prefix))), equals(prefix))
}

func isTCP() []byte {
	return slices.Concat(loadMeta(unix.NFT_META_L4PROTO), equals([]byte{unix.IPPROTO_TCP}))
}

func isToPort(port int) []byte {
	const portOffset = 2 // in the TCP header
	return slices.Concat(load(unix.NFT_PAYLOAD_TRANSPORT_HEADER, portOffset, 2), equals(binary.BigEndian.AppendUint16(nil, uint16(port))))
}

func loadMeta(key uint32) []byte {
	return expression("meta", number(unix.NFTA_META_KEY, key), number(unix.NFTA_META_DREG, unix.NFT_REG_1))
}

func storeCatchAllPort(register uint32) []byte {
	return store(register, attribute(unix.NFTA_DATA_VALUE, binary.BigEndian.AppendUint16(nil, CatchAllPort)))
}

func accept() []byte {
	return store(unix.NFT_REG_VERDICT, nested(unix.NFTA_DATA_VERDICT, number(unix.NFTA_VERDICT_CODE, nfAccept)))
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
