/** Recognizes loopback addresses in their usual spelling. A name such as `127.0.0.1.example.com` is none. */

const loopbackPattern = /^(?:127\.\d+\.\d+\.\d+|::1)$/;

/** Returns whether the text is an address in 127.0.0.0/8, or `::1`. */
export function isLoopbackIp(address: string): boolean {
	return loopbackPattern.test(address);
}

/** Also accepts the name `localhost`, for a host that a user has written. */
export function isLoopbackHost(host: string): boolean {
	return isLoopbackIp(host) || host.toLowerCase() === "localhost";
}

/** Also accepts `::ffff:127.0.0.1`, which is how a socket that listens on IPv6 reports a peer with IPv4. */
export function isLoopbackPeer(address: string): boolean {
	return isLoopbackIp(address.replace(/^::ffff:(?=\d+\.)/, ""));
}
