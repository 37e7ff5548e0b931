import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type NetworkInterfaceInfo, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { findHostAddressWarning } from "./host-address-warning.ts";

const address = "172.17.0.3";
const veth = { "sys/class/net/eth0/ifindex": "2\n", "sys/class/net/eth0/iflink": "17\n" };
const container = { ...veth, ".dockerenv": "" };

function doubt(resolved: string, files: Readonly<Record<string, string>>) {
	const root = mkdtempSync(join(tmpdir(), "disco-host-"));
	onTestFinished(() => rmSync(root, { recursive: true }));
	for (const [path, text] of Object.entries(files)) {
		mkdirSync(dirname(join(root, path)), { recursive: true });
		writeFileSync(join(root, path), text);
	}
	return findHostAddressWarning(resolved, root, () => ({ eth0: [{ address } as NetworkInterfaceInfo] }));
}

it("doubts the address of a container with its own network, and a missing one", () => {
	expect(doubt(address, container)).toContain("own container");
	expect(doubt(address, { ...veth, "run/.containerenv": "" })).toContain("own container");
	expect(doubt("", {})).toContain("does not resolve");
});

it.each([
	["outside of a container", address, veth],
	["in the host's network", address, { ...container, "sys/class/net/docker0/bridge/stp_state": "0" }],
	["on a physical device", address, { ...container, "sys/class/net/eth0/iflink": "2\n" }],
	["that --add-host has given to the name", "192.0.2.1", container],
])("trusts an address %s", (_, resolved, files) => {
	expect(doubt(resolved, files)).toBeUndefined();
});
