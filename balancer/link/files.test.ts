import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { LinkFiles, linkPemPaths, type SavedLink, withPublicPeers } from "./files.ts";
import type { Peer } from "./peers.ts";

const identity = { name: "m1.link", certificate: "<m1>", privateKey: "<private>" };
const peerAt = (node: string, address: string | undefined): Peer => ({
	...{ node, nodeId: node, address, port: 8303 },
	...{ name: `${node}.link`, certificate: `<${node}>` },
});
const saved: SavedLink = {
	identity,
	peers: [peerAt("m1", "10.0.0.1"), peerAt("m2", "10.0.0.2")],
	proven: ["m2.link"],
	tlsOnly: ["m3"],
};

function openFiles(contents: Readonly<Record<string, string>> = {}) {
	const dir = scratchDir({ "run/other": "", ...contents });
	const files = new LinkFiles(dir.path(), dir.path("run"));
	const warnings: string[] = [];
	return { dir, files, warnings, read: () => files.read({ ...silentLogger, warn: (text) => warnings.push(text) }) };
}

test.each([
	["203.0.113.2", ["m3", "m2"]],
	["2001:db8::2", ["m3", "m2"]],
	["10.0.0.2", ["m3"]],
	[undefined, ["m3"]],
])("only a public address makes a node TLS-only, and no node leaves the list: %s", (address, expected) => {
	expect(withPublicPeers(["m3"], [peerAt("m2", address)])).toEqual(expected);
	expect(withPublicPeers(expected, [peerAt("m2", address)])).toEqual(expected);
});

test("HAProxy requires TLS 1.3 and one of the peers' certificates", () => {
	const { tls } = new LinkFiles("/data", "/run");
	const { own, peers } = linkPemPaths("/run");

	expect(tls).toContain(`ssl crt ${own} ca-file ${peers} verify required ssl-min-ver TLSv1.3`);
});

test("the state survives a restart, in files that only the owner can read", async () => {
	const { dir, files, read } = openFiles();
	await files.write(saved);
	const { own, peers } = linkPemPaths(dir.path("run"));

	expect(await read()).toEqual(saved);
	expect([dir.read(own), dir.read(peers)]).toEqual(["<m1><private>", "<m1><m2>"]);
	expect(["link.json", "link-tls-only.json", own, peers].filter((name) => !dir.isPrivate(name))).toEqual([]);
});

test("deleting link.json replaces the identity, but does not allow cleartext again", async () => {
	const { dir, files, read, warnings } = openFiles();
	await files.write({ ...saved, peers: [] });
	expect(dir.read("run/link-peers.pem")).toBe("<m1>");
	rmSync(dir.path("link.json"));

	const created = { privateKey: expect.stringContaining("PRIVATE KEY") };
	expect(await read()).toMatchObject({ identity: created, peers: [], proven: [], tlsOnly: ["m3"] });
	expect(warnings).toEqual([]);
});

test("without a list of TLS-only nodes, the public peers that have been reached are TLS-only", async () => {
	const peers = [peerAt("m2", "203.0.113.2"), peerAt("m3", "203.0.113.3")];
	const { read } = openFiles({ "link.json": JSON.stringify({ identity, peers, proven: ["m2.link"] }) });

	expect((await read()).tlsOnly).toEqual(["m2"]);
});

test("a corrupt file is reported without its text, because it contains the private key", async () => {
	const { read, warnings } = openFiles({ "link.json": "s3cret" });

	expect((await read()).peers).toEqual([]);
	expect(warnings).toEqual([expect.stringContaining("link.json")]);
	expect(warnings.join()).not.toContain("s3cret");
});

test("the TLS-only nodes are written first, so that a failed write cannot allow cleartext", async () => {
	const { dir, files, read, warnings } = openFiles({ "link.json/obstacle": "" });

	await expect(files.write(saved)).rejects.toThrow();
	expect((await read()).tlsOnly).toEqual(["m3"]);
	expect(warnings).toEqual([expect.stringContaining("EISDIR")]);
	expect(dir.list("run")).toEqual(["other"]);
});
