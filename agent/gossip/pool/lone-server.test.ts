import { expect, test } from "vitest";
import { loadAgentConfig } from "../../config/index.ts";
import { isLoneServer } from "./lone-server.ts";

const self = "alive: m1 10.0.0.1:8301\n";
const inImage = { DISCO_IMAGE_COMMAND: "agent" };
const deny = '-hcl=acl { enabled = true, default_policy = "deny" }';

function isAlone({ role = "-bootstrap", args = [] as string[], env = {}, lan = self, wan = "", raftServerCount = 1 }) {
	const host = { hostName: "m1", env, addresses: ["10.0.0.1"] };
	const config = loadAgentConfig(["-server", role, "-data-dir=/nowhere", ...args], host);
	if (config === undefined) throw new Error("no configuration");

	const read = async (path: string) => Buffer.from(path.endsWith("local.snapshot") ? lan : wan);
	return isLoneServer(config, { raftServerCount, disk: { read } });
}

test.each([
	["at its first start", { lan: "" }],
	["with -bootstrap-expect=1", { role: "-bootstrap-expect=1" }],
	["whose data lists only itself", { wan: "alive: m1.dc1 10.0.0.1:8302\n" }],
	["that has been renamed", { lan: "alive: old 10.0.0.1:8301\n" }],
	["that has a new address", { lan: "alive: m1 10.0.0.7:8301\n" }],
	["that offers its API", { args: ["-client=0.0.0.0"] }],
	["in the image", { env: inImage }],
	["in the image, whose API needs a token", { env: inImage, args: ["-client=0.0.0.0", deny] }],
])("a server %s is alone", async (_, setup) => {
	expect(await isAlone(setup)).toBe(true);
});

test.each([
	...[
		"-compat",
		"-bind=0.0.0.0",
		"-advertise=10.0.0.1",
		"-advertise-wan=192.0.2.1",
		"-serf-lan-bind=10.0.0.1",
		`-encrypt=${Buffer.alloc(32).toString("base64")}`,
		"-retry-join=10.0.0.2",
		"-join=10.0.0.2",
		"-retry-join-wan=192.0.2.2",
	].map((option): [string, object] => [`with ${option}`, { args: [option] }]),
	["that expects others", { role: "-bootstrap-expect=3" }],
	["in the image, whose API is open to all", { env: inImage, args: ["-client=0.0.0.0"] }],
	["whose log lists another server", { raftServerCount: 2 }],
	["that has a client", { lan: `${self}alive: m2 10.0.0.2:8301\n` }],
	["whose client has stopped", { lan: `${self}alive: m2 10.0.0.2:8301\nnot-alive: m2\n` }],
	["that has left its client", { lan: `${self}alive: m2 10.0.0.2:8301\nleave\n` }],
	["that knows another datacenter", { wan: "alive: far.dc2 192.0.2.2:8302\n" }],
])("a server %s is not alone", async (_, setup) => {
	expect(await isAlone(setup)).toBe(false);
});
