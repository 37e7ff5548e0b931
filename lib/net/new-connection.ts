import type { Socket } from "node:net";

interface Handle {
	hasPendingRead?: () => boolean;
}

/**
 * Makes Node's HTTP client accept a connection that we have opened ourselves. The request must start before the next
 * turn of the event loop.
 *
 * Since 24.24, Node takes unread bytes for a stale response, and fails the request with "socket hang up". On a new TLS
 * connection, such bytes are the server's handshake or its session tickets. Node has no public way to say so.
 */
export function markAsNewConnection(socket: Socket): void {
	const { _handle: handle } = socket as { readonly _handle?: Handle | null };
	if (handle?.hasPendingRead === undefined) return;

	handle.hasPendingRead = () => false;
	// Restore the inherited method, so that Node checks the connection before it reuses it.
	setImmediate(() => delete handle.hasPendingRead);
}
