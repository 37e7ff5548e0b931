import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { listensCommand } from "./commands.ts";

/** Runs the real command on a table of listening sockets in the kernel's format, and returns its exit code. */
function check(address: string, ports: readonly number[]): number | null {
	const rows = ports.map((port, at) => {
		const local = `${address}:${port.toString(16).toUpperCase().padStart(4, "0")}`;
		return `   ${at}: ${local} ${"0".repeat(address.length)}:0000 0A 00000000:00000000 00:00000000 00000000\n`;
	});

	const [program = "", ...args] = listensCommand.filter((word) => !word.startsWith("/proc/"));
	return spawnSync(program, args, { input: rows.join("") }).status;
}

it.each(["0".repeat(8), "0".repeat(32)])("every port on %s counts, except that of MySQL's X plugin", (address) => {
	expect(check(address, [33060])).toBe(1);
	expect(check(address, [33060, 3306])).toBe(0);

	// The last four differ from 33060 in one hexadecimal digit.
	for (const port of [80, 65535, 0x9124, 0x8024, 0x8134, 0x8125]) expect(check(address, [port]), `${port}`).toBe(0);
});

it("a port on the loopback address does not count", () => {
	expect(check("0100007F", [3306])).toBe(1);
});
