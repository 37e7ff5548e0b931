import { DiscoError } from "../../lib/errors.ts";

/** The bit of `srv_admin_state` that the command `set server ... state maint` sets. */
const maintenanceBit = 1;

export interface ServerRow {
	readonly backend: string | undefined;
	readonly server: string;
	/** `ADDRESS:PORT` */
	readonly endpoint: string;
	readonly isDisabled: boolean;
}

/** Returns a worker's servers, and the size of its reply. Errors: `HAPROXY_REFUSED`, and those of `sendCommand`. */
export async function readServerRows(sendCommand: (command: string) => Promise<string>) {
	// The reply starts with its format version, followed by one line of space-separated columns per server.
	const reply = await sendExpecting(sendCommand, "show servers state", /^1\n/);

	const rows = reply.split("\n").map((row): ServerRow => {
		const { 1: backend, 3: server = "", 4: address, 6: adminState, 18: port } = row.split(" ");
		return { backend, server, endpoint: `${address}:${port}`, isDisabled: (Number(adminState) & maintenanceBit) !== 0 };
	});
	return { rows, bytes: reply.length };
}

/** Sends a command, and fails with `HAPROXY_REFUSED` unless its reply matches. */
export async function sendExpecting(
	sendCommand: (command: string) => Promise<string>,
	command: string,
	expected: RegExp,
): Promise<string> {
	const reply = await sendCommand(command);
	if (expected.test(reply)) return reply;
	throw new DiscoError("HAPROXY_REFUSED", `HAProxy rejected "${command}": ${reply.split("\n")[0]}`);
}
