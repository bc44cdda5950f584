// Command oracle says what Go's standard library makes of certificate chains.
// It reads one JSON question a line, and writes one JSON response for each.
package main

import (
	"bufio"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"slices"
	"time"
)

type question struct {
	Sent, Trusted [][]byte
	Host          string
	// If Port is not 0, the chain is also shown to that port of this machine, with this PKCS#8 key.
	Port  int
	Key   []byte
	Tls12 bool
}

// The texts of the roles are errors, and are empty if the chain is accepted.
type response struct {
	Caller, Server, Bucket string
	Names                  []string
	ReadsTrusted           bool
	Dial                   string
}

func main() {
	in, out := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	for {
		var q question
		if err := in.Decode(&q); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		r := judge(q)
		if q.Port != 0 {
			r.Dial = text(dial(q))
		}
		if err := out.Encode(r); err != nil {
			log.Fatal(err)
		}
	}
}

func judge(q question) response {
	r := response{ReadsTrusted: true, Names: []string{}}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	for _, der := range q.Trusted {
		if ca, err := x509.ParseCertificate(der); err == nil {
			options.Roots.AddCert(ca)
		} else {
			r.ReadsTrusted = false
		}
	}
	leaf, err := receive(q.Sent, options.Intermediates)
	if err != nil {
		r.Caller, r.Server, r.Bucket = text(err), text(err), text(err)
		return r
	}
	verify := func(c *x509.Certificate, usage x509.ExtKeyUsage, host string) string {
		options.KeyUsages, options.DNSName = []x509.ExtKeyUsage{usage}, host
		_, err := c.Verify(options)
		return text(err)
	}
	r.Caller = verify(leaf, x509.ExtKeyUsageClientAuth, "")
	r.Server = verify(leaf, x509.ExtKeyUsageServerAuth, q.Host)
	r.Bucket = verify(withCommonName(*leaf), x509.ExtKeyUsageServerAuth, q.Host)
	r.Names = append(append(r.Names, leaf.Subject.CommonName), leaf.DNSNames...)
	for _, address := range leaf.IPAddresses {
		r.Names = append(r.Names, fmt.Sprintf("%X", []byte(address.To16())))
	}
	return r
}

// receive applies what Go's TLS demands besides a verified chain.
func receive(sent [][]byte, intermediates *x509.CertPool) (leaf *x509.Certificate, err error) {
	for _, der := range sent {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		if key, ok := c.PublicKey.(*rsa.PublicKey); ok && key.N.BitLen() > 8192 {
			return nil, errors.New("an RSA key is too large")
		}
		if leaf == nil {
			leaf = c
		} else {
			intermediates.AddCert(c)
		}
	}
	switch key := leaf.PublicKey.(type) {
	case *rsa.PublicKey:
		// A usable key gets as far as finding this signature wrong.
		if err := rsa.VerifyPKCS1v15(key, crypto.SHA256, make([]byte, 32), nil); err != rsa.ErrVerification {
			return nil, err
		}
	case *ecdsa.PublicKey, ed25519.PublicKey:
	default:
		return nil, errors.New("TLS does not take the key")
	}
	return leaf, nil
}

// withCommonName makes the common name an alternative name if there is no host among those, which is the rule for buckets.
func withCommonName(c x509.Certificate) *x509.Certificate {
	if len(c.DNSNames)+len(c.IPAddresses) > 0 {
		return &c
	}
	if address := net.ParseIP(c.Subject.CommonName).To4(); address != nil {
		c.IPAddresses = []net.IP{address}
	} else {
		c.DNSNames = []string{c.Subject.CommonName}
	}
	c.Extensions = append(slices.Clone(c.Extensions), pkix.Extension{Id: []int{2, 5, 29, 17}})
	return &c
}

// dial sends the certificates byte for byte, which OpenSSL cannot do.
func dial(q question) error {
	key, err := x509.ParsePKCS8PrivateKey(q.Key)
	if err != nil {
		return err
	}
	config := &tls.Config{
		InsecureSkipVerify: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &tls.Certificate{Certificate: q.Sent, PrivateKey: key}, nil
		},
	}
	if q.Tls12 {
		config.MaxVersion = tls.VersionTLS12
	}
	connection, err := tls.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", q.Port), config)
	if err != nil {
		return err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(time.Minute))
	if _, err = io.WriteString(connection, "GET /version HTTP/1.1\r\nHost: etcd\r\n\r\n"); err == nil {
		_, err = connection.Read(make([]byte, 1))
	}
	return err
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
