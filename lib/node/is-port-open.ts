import { once } from "node:events";
import { Socket } from "node:net";
import { errorCode } from "../errors.ts";

const connectTimeoutMs = 2_000;

/**
 * Returns false only if a TCP connection is refused. A timeout or any other error returns true, because it does not
 * prove that the port is closed.
 */
export async function isPortOpen(host: string, port: number): Promise<boolean> {
	const socket = new Socket();
	try {
		await once(socket.connect({ host, port }), "connect", { signal: AbortSignal.timeout(connectTimeoutMs) });
		return true;
	} catch (error) {
		return errorCode(error) !== "ECONNREFUSED";
	} finally {
		socket.destroy();
	}
}
