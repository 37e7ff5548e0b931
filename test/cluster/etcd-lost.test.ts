import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createClient } from "../../client/index.ts";
import { program } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { startEtcd } from "../support/etcd.ts";
import { eventually, succeed } from "../support/programs.ts";
import { readValue } from "./recovery.ts";
import { secureMachines } from "./secure-machines.ts";

const network = newNetwork();
const hosts = { s1: `${network}.1`, s2: `${network}.2` };
const { dir, running, disco, start, stop, joinToken, readProfile } = secureMachines(hosts);

it("a secure cluster whose keys were deleted from etcd continues with the state of its running server", async () => {
	const etcd = await startEtcd({ host: `${network}.9` });
	onTestFinished(() => etcd.stop());
	const configFile = join(dir, "etcd.hcl");
	const configure = (prefix: string) =>
		writeFileSync(configFile, `engine = "${etcd.url}/${prefix}" engine_lease = "5s"`);

	configure("first");
	start("s1", "init", `-config-file=${configFile}`);
	const { token } = await eventually("the management token", readProfile);
	const first = createClient({ address: `${hosts.s1}:8500`, token });
	const second = createClient({ address: `${hosts.s2}:8500`, token });
	onTestFinished(() => void [first.close(), second.close()]);

	await eventually("the cluster", () => first.kv.put("password", "secret"));
	const joinWords = ["join", `-config-file=${configFile}`, await joinToken("s1", "server")];
	start("s2", ...joinWords);
	await eventually("the second server", async () => (await readValue(second, "password")) === "secret");

	const everyKey = Buffer.from([0]).toString("base64");
	await etcd.post("kv/deleterange", { key: everyKey, range_end: everyKey });
	await eventually("the error", () => running.get("s1")?.output().includes("disco snapshot save -stale"));
	await stop("s2");
	start("s2", ...joinWords);
	expect(await running.get("s2")?.ended).toBe(1);
	expect(running.get("s2")?.output()).toContain(join(dir, "s2", "etcd-log"));

	// These are the steps of the manual.
	const file = join(dir, "state.snap");
	await disco("snapshot", "save", "-stale", file);
	const host = `${network}.3`;
	const temporary = launchAgent(["-server", "-node=restore", `-engine=${etcd.url}/second`], { host });
	await temporary.ready("the temporary server", () => temporary.output().includes("now the leader"));
	await succeed(process.execPath, [program, "snapshot", "restore", `-http-addr=${host}:8500`, file]);
	await temporary.stop("SIGTERM");

	configure("second");
	await stop("s1");
	start("s1", "init", `-config-file=${configFile}`);
	start("s2", ...joinWords);
	for (const client of [first, second])
		await eventually("the key", async () => (await readValue(client, "password")) === "secret");
	await second.kv.put("later", "1");
	await eventually("a healthy status", () => disco("status"), 120_000);
}, 240_000);
