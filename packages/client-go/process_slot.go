package strongroom

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strconv"
	"syscall"
	"uuid"
)

// claimProcessSlot tells apart the processes that report under one name. Each takes the lowest free number, so that a
// restarted process replaces the reports of its predecessor. The kernel frees an abstract socket with its process,
// however that ends. Only Linux has them: elsewhere the ID is random, and the socket is nil.
func claimProcessSlot(host, instance string) (process string, socket io.Closer) {
	hash := sha256.Sum256([]byte(host + "\n" + instance))
	for slot := 1; slot <= 1000 && runtime.GOOS == "linux"; slot++ {
		socket, err := net.Listen("unix", fmt.Sprintf("@strongroom-process-%x-%d", hash[:16], slot))
		if err == nil && slot == 1 {
			return "", socket
		} else if err == nil {
			return strconv.Itoa(slot), socket
		} else if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	return uuid.NewV4().String(), nil
}
