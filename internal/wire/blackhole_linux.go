package wire

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"golang.org/x/sys/unix"
)

// blackHole makes the kernels at both ends of a connection drop all of its packets. To the client, the host then seems
// to be down, so the client's TCP keepalives and tcp_user_timeout expire.
//
// It gives the proxy's socket a key for TCP MD5 signatures, which takes no privilege. The proxy's kernel then drops
// the client's segments because they are not signed, and the client's kernel drops the proxy's because they are.
type blackHole struct {
	fd     int // a descriptor of the proxy's socket that belongs to the black hole
	client netip.Addr
}

// openBlackHoleOn opens a black hole on the proxy's end of a connection. It returns nil if that end is closed.
func openBlackHoleOn(socket *net.TCPConn) (*blackHole, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}
	var fd int
	if isClosed := raw.Control(func(original uintptr) { fd, err = unix.FcntlInt(original, unix.F_DUPFD_CLOEXEC, 0) }) != nil; isClosed {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("duplicate a socket: %w", err)
	}
	return newBlackHole(fd, addrPortOf(socket.RemoteAddr()).Addr())
}

// newBlackHole takes over the descriptor.
func newBlackHole(fd int, client netip.Addr) (*blackHole, error) {
	h := &blackHole{fd, client}
	err := errors.Join(
		// The kernel may still be delaying its acknowledgement of a request that has arrived. Without that
		// acknowledgement the client would retransmit for a quarter of an hour, and send no keepalive meanwhile.
		unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, 1),
		// The proxy's own keepalives would go unanswered and end the connection.
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 0),
	)
	if err == nil {
		err = h.setKey("outboxtest")
	}
	if err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return h, nil
}

// setKey sets the socket's key. An empty key removes it.
func (h *blackHole) setKey(key string) error {
	signature := unix.TCPMD5Sig{Addr: unix.SockaddrStorage{Family: unix.AF_INET}}
	addressOffset := 2 // the port comes before the address, and the kernel ignores it
	if h.client.Is6() {
		signature.Addr.Family, addressOffset = unix.AF_INET6, 6 // so does the flow label
	}
	copy(signature.Addr.Data[addressOffset:], h.client.AsSlice())
	signature.Keylen = uint16(copy(signature.Key[:], key))
	if err := unix.SetsockoptTCPMD5Sig(h.fd, unix.IPPROTO_TCP, unix.TCP_MD5SIG, &signature); err != nil {
		return fmt.Errorf("the kernel refuses the socket option TCP_MD5SIG: %w", err)
	}
	return nil
}

// close lets packets pass again, so that the client is told when the proxy closes the socket.
func (h *blackHole) close() error { return errors.Join(h.setKey(""), unix.Close(h.fd)) }

// tryBlackHole opens a black hole on a loopback connection, and checks that no byte crosses it in either direction. A
// kernel that only emulates Linux may accept the socket option and ignore it.
func tryBlackHole() (err error) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return err
	}
	defer listener.Close()
	client, proxy, err := connectPair(listener)
	if err != nil {
		return err
	}
	defer client.Close()
	defer proxy.Close()
	hole, err := openBlackHoleOn(proxy)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, hole.close()) }()
	for _, end := range []*net.TCPConn{client, proxy} {
		if _, err := end.Write([]byte{0}); err != nil {
			return err
		}
	}
	// Loopback delivers in order. So once a later connection is made, the two bytes have arrived or are dropped.
	laterClient, laterProxy, err := connectPair(listener)
	if err != nil {
		return err
	}
	defer laterClient.Close()
	defer laterProxy.Close()
	return cmp.Or(checkNothingArrived(client), checkNothingArrived(proxy))
}

func connectPair(listener *net.TCPListener) (client, server *net.TCPConn, err error) {
	if client, err = net.DialTCP("tcp4", nil, listener.Addr().(*net.TCPAddr)); err != nil {
		return nil, nil, err
	}
	if server, err = listener.AcceptTCP(); err != nil {
		return nil, nil, errors.Join(err, client.Close())
	}
	return client, server, nil
}

func addrPortOf(addr net.Addr) netip.AddrPort { return netip.MustParseAddrPort(addr.String()) }

func checkNothingArrived(c *net.TCPConn) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	var readErr error
	if err := raw.Control(func(fd uintptr) { _, _, readErr = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_DONTWAIT) }); err != nil {
		return err
	}
	if !errors.Is(readErr, unix.EAGAIN) {
		return errors.New("the kernel accepts the socket option TCP_MD5SIG and still delivers the packets")
	}
	return nil
}
