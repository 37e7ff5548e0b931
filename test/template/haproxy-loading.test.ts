import { once } from "node:events";
import { rmSync, statSync, symlinkSync } from "node:fs";
import { createServer } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually, succeed, whileRunning } from "../support/programs.ts";
import { prepareExampleSite, readmeWords } from "./example-site.ts";

// Tests which file HAProxy is known to have loaded, and the calls of `haproxyServers` that people write.

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

const call = (text: string) => `{{ haproxyServers "${text}" }}`;

/** Prepares a site with the instance `a` of `api`, and `w` of `web`. Its backend's lines begin in line 10. */
async function prepare(lines: string) {
	const site = prepareExampleSite(agent);
	const head = `global\nstats socket unix@haproxy.sock level admin expose-fd listeners\ndefaults\nmode http
timeout connect 2s\nfrontend http\nbind ${site.host}:8080\ndefault_backend site\nbackend site\n`;
	const save = (text: string) => site.edit("haproxy.ctmpl", () => `${head}${text}\n`);
	save(lines);
	await site.addInstance("a");
	await site.addInstance("w", { service: "web" });

	const http = `${site.host}:9480`;
	return {
		...site,
		head,
		save,
		start: (words = readmeWords) => site.start([...words, "-http", http]),
		isReady: (wanted: boolean) =>
			eventually(`ready: ${wanted}`, async () => (await fetch(`http://${http}/ready`)).ok === wanted),
		logs: (text: string) => eventually(text, () => site.output().includes(text)),
		reloadByHand: () => succeed("./reload", [], { cwd: site.path("") }),
	};
}

test("a reload that only exits with 0 has failed, and the loaded file is followed even after a restart", async () => {
	const site = await prepare(call("api"));
	const tool = site.start();
	await site.isReady(true);

	const script = site.read("bin/reload");
	site.edit("bin/reload", () => "#!/bin/sh\n");
	site.save(call("web"));
	tool.child.kill("SIGHUP");
	await site.logs("HAProxy has not loaded the file");
	await site.isReady(false);
	await tool.stop("SIGINT");

	await site.addInstance("b");
	site.start();
	await site.serves(["a", "b"]);
	await site.isReady(false);

	site.edit("bin/reload", () => script);
	await site.reloadByHand();
	await site.serves(["w"]);
	await site.isReady(true);
	expect(site.read(".haproxy.cfg.reload")).toBe("");
});

test("an HAProxy that loads a copy is ready only if the command updates that copy", async () => {
	const site = await prepare(call("api"));
	const load = 'haproxy -D -p pid -f "$PWD/copy.cfg" -sf $(cat pid)';
	const setReload = (first: string) => site.edit("bin/reload", () => `#!/bin/sh\n${first}\n${load}\n`);
	setReload("(cat haproxy.cfg; echo '# converted') >copy.cfg");
	const tool = site.start();
	await site.isReady(true);
	await site.addInstance("b");
	await site.serves(["a", "b"]);
	await site.isReady(true);

	setReload("");
	await eventually("an older copy", () => Date.now() - statSync(site.path("copy.cfg")).ctimeMs > 200);
	site.save(`retries 2\n${call("api")}`);
	tool.child.kill("SIGHUP");
	const summaries = async () => (await agent.client.consumers.tools()).map(({ Summary }) => Summary).join();
	await eventually("the warning", async () => (await summaries()).includes(site.path("copy.cfg")));
	const warned = (await agent.client.consumers.tools()).find(({ Summary }) => Summary.includes(site.path("copy.cfg")));
	expect(warned?.Files).toMatchObject([{ HasProxyProblem: true }]);
	await site.isReady(false);

	setReload("cp haproxy.cfg copy.cfg");
	await succeed(site.path("bin/reload"), [], { cwd: site.path("") });
	await site.isReady(true);
});

test("a reload by signal waits until its new port is free", async () => {
	const site = await prepare(call("api"));
	const occupant = createServer().listen(8081, site.host).unref();
	await once(occupant, "listening");
	const exec = ["-exec", "haproxy -W -db -f haproxy.cfg", "-exec-reload-signal", "SIGUSR2"];
	site.start(["-template", "haproxy.ctmpl:haproxy.cfg", "-watch-templates", ...exec]);
	await site.serves(["a"]);
	await site.addInstance("b");
	await site.serves(["a", "b"]);

	site.save(`${call("web")}\nlisten statistics\nbind ${site.host}:8081`);
	await site.logs("its new port 8081 cannot be opened");
	await site.addInstance("c");
	await site.serves(["a", "b", "c"]);
	expect(site.output()).not.toContain("sent SIGUSR2");

	occupant.close();
	await site.serves(["w"]);
	await site.isReady(true);
});

test("a call in a comment has no servers, unlike a trimmed call after a comment", async () => {
	const site = await prepare(`\t# ${call("site=web")}\n# the servers\n{{- haproxyServers "site=api" }}`);
	site.start();
	await site.isReady(true);
	await site.addInstance("b");
	await site.serves(["a", "b"]);
	expect(site.reloads()).toBe(1);
});

test("a filter leaves out warnings, and an instance that fails in maintenance stops draining", async () => {
	const site = await prepare(call("api|passing"));
	const setCheck = (ServiceID: string, CheckID: string, Status: "warning" | "critical") => {
		const Check = { Node: site.host, ServiceID, CheckID, Name: CheckID, Status };
		return agent.client.catalog.register({ Node: site.host, Address: site.host, Check });
	};
	for (const id of ["b", "c"]) await site.addInstance(id);
	await setCheck("b", "slow", "warning");
	await setCheck("c", "_service_maintenance:c", "critical");
	site.start();
	await site.serves(["a"]);
	await site.fileLists(["a", "c"]);

	await setCheck("c", "http", "critical");
	await site.fileLists(["a"]);
});

test("without a command, a backend with slots switches its service", async () => {
	const site = await prepare(`default-server check\n${call("api")}`);
	site.start(["-template", "haproxy.ctmpl:haproxy.cfg", "-watch-templates"]);
	await site.isReady(true);
	await site.reloadByHand();
	await site.addInstance("b");
	await site.serves(["a", "b"]);

	site.save(`default-server check\n${call("web")}`);
	await site.serves(["w"]);
});

test("a block also serves the backends of a second file", async () => {
	const site = await prepare("");
	const socket = `${site.host}:9999`;
	site.edit("haproxy.ctmpl", (text) => text.replace("unix@haproxy.sock", socket).replace("\nbackend site", ""));
	site.edit("more.ctmpl", () => `backend site\n${call("site")}\n`);
	site.edit("reload", (text) => text.replace("-f haproxy.cfg", "$& -f more.cfg"));
	const block = `haproxy { socket = "${socket}" config = "haproxy.cfg" backend "site" { service = "api" } }`;
	site.edit("tool.hcl", () => block);
	site.start(["-config", "tool.hcl", "-template", "more.ctmpl:more.cfg", ...readmeWords]);
	await site.isReady(true);

	await site.addInstance("b");
	await site.serves(["a", "b"]);
	expect(site.reloads()).toBe(1);
	expect(site.output()).not.toMatch(/WARN|ERR/);
});

test("a second HAProxy that has missed a reload is reloaded only if it lacks a backend", async () => {
	const site = await prepare(call("api"));
	const [first, second] = [`${site.host}:9998`, `${site.host}:9999`];
	site.edit("haproxy.ctmpl", (text) => text.replace("unix@haproxy.sock", first));
	site.edit("tool.hcl", () => `haproxy { socket = ["${first}", "${second}"] config = "haproxy.cfg" }`);
	const reloadSecond = `sed 's/:9998/:9999/; s/:8080/:8081/' haproxy.cfg >second.cfg
haproxy -D -f second.cfg -p second.pid -sf $(cat second.pid) >second.log 2>&1`;
	site.edit("bin/reload", (text) => `${text}[ ! -e skip ] || exec rm skip\n${reloadSecond}\n`);
	const tool = site.start(["-config", "tool.hcl", "-watch-templates", ...readmeWords]);
	await site.isReady(true);

	const skipOnce = async (change: (text: string) => string) => {
		site.edit("skip", () => "yes");
		site.edit("haproxy.ctmpl", change);
		await eventually("the skipped reload", () => site.read("skip") === "");
	};
	const secondServes = (id: string) =>
		whileRunning([tool], `the second HAProxy serves ${id}`, async () => {
			return (await fetch(`http://${site.host}:8081`, { method: "HEAD" })).headers.get("x-instance") === id;
		});

	await skipOnce((text) => text.replace("connect 2s", "connect 3s"));
	await site.addInstance("b");
	await secondServes("b");
	await site.isReady(true);
	expect(site.read("second.cfg")).toContain("connect 2s");

	await skipOnce(
		(text) => `${text.replace("default_backend site", "default_backend web")}backend web\n${call("web")}\n`,
	);
	await secondServes("w");
	await site.isReady(true);
});

test("a dead HAProxy is not ready until it is back", async () => {
	const site = await prepare(call("api"));
	site.start();
	await site.isReady(true);

	site.edit("bin/reload", () => "#!/bin/sh\necho >>reloads\n");
	process.kill(Number(site.read("haproxy.pid")), "SIGKILL");
	await eventually("two repairs", () => site.reloads() >= 3);
	await site.isReady(false);

	rmSync(site.path("haproxy.pid"));
	await site.reloadByHand();
	await site.isReady(true);
});

const templateBlock = (actions: string) =>
	`template { source = "haproxy.ctmpl" destination = "haproxy.cfg" ${actions} }`;

test.each([
	["failed verify", `command = "reload" verify = "test ! -e broken" on_fail = "keep"`, "verify: "],
	["used up its attempts", `command = "test ! -e broken || kill -9 $$; reload"`, "will not run again"],
])("a dead HAProxy is restarted after a change that has %s", async (_, actions, message) => {
	const site = await prepare(call("api"));
	site.edit("tool.hcl", () => templateBlock(actions));
	site.start(["-config", "tool.hcl", "-watch-templates"]);
	await site.isReady(true);

	site.edit("broken", () => "yes");
	site.save(call("web"));
	await site.logs(message);

	rmSync(site.path("broken"));
	process.kill(Number(site.read("haproxy.pid")), "SIGKILL");
	await site.isReady(true);
	await site.serves(["w"]);
});

/** Prepares a site whose HAProxy runs `loaded.cfg`, a copy of the file with another socket. */
async function prepareWithoutSocket(actions: string) {
	const site = await prepare(call("api"));
	site.edit("reload", (text) => text.replace("-f haproxy.cfg", "-f loaded.cfg"));
	site.edit("bin/reload", (text) =>
		text.replace("./reload", "sed s/haproxy.sock/other.sock/ haproxy.cfg >loaded.cfg; $&"),
	);
	site.edit("tool.hcl", () => templateBlock(actions));
	return site;
}

test.each([
	["verify fails with the old ones too", `command = "reload" verify = "test ! -e broken"`, [], 4],
	["-exec is the reload", `verify = "test ! -e broken"`, ["-exec", "reload"], 2],
])("without a socket, new servers are loaded if %s", async (_, actions, words, reloads) => {
	const site = await prepareWithoutSocket(actions);
	site.start(["-config", "tool.hcl", ...words]);
	await site.isReady(true);

	site.edit("broken", () => "yes");
	await site.addInstance("b");
	await site.logs("verify: ");
	await eventually("the last reload", () => site.reloads() === reloads);
	await site.isReady(true);
	await site.serves(["a", "b"]);
	expect(site.output().includes("restored the old")).toBe(words.length === 0);
});

test("without a socket, servers are not rolled back if the command fails", async () => {
	const site = await prepareWithoutSocket(`command = "test ! -e broken && reload" on_fail = "rollback"`);
	site.start(["-config", "tool.hcl"]);
	await site.isReady(true);

	site.edit("broken", () => "yes");
	await site.addInstance("b");
	await site.isReady(false);
	await site.fileLists(["a", "b"]);

	rmSync(site.path("broken"));
	await site.serves(["a", "b"]);
	await site.isReady(true);
	expect(site.output()).not.toContain("restored the old");
});

test("without a socket, a rollback does not bring back an instance that has left", async () => {
	const site = await prepareWithoutSocket(`command = "reload" verify = "grep -q 'server b' loaded.cfg"`);
	const leaving = await site.addInstance("b");
	site.start(["-config", "tool.hcl"]);
	await site.isReady(true);

	await leaving.deregister();
	await site.logs("verify: ");
	await site.isReady(true);
	await site.serves(["a"]);
	expect(site.output()).not.toContain("restored the old");
});

test("after a reboot, the start of HAProxy is retried, and is neither fatal nor rolled back", async () => {
	const site = await prepare(call("api"));
	site.edit("tool.hcl", () => templateBlock(""));
	expect(await site.run("-once", "-config", "tool.hcl")).toMatchObject({ exitCode: 0 });

	await site.addInstance("b");
	const command = "echo >>tries; test $(wc -l <tries) -gt 2 || kill -9 $$; reload";
	site.edit("tool.hcl", () => templateBlock(`command = "${command}" verify = "false" error_fatal = true`));
	site.start(["-config", "tool.hcl"]);
	await site.logs("verify: ");
	await site.isReady(true);
	await site.serves(["a", "b"]);
	expect(site.output()).not.toContain("restored the old");
});

test("without a socket, servers that fail verify stay out, also while the template fails", async () => {
	const site = await prepareWithoutSocket(`command = "reload" verify = "! grep -q 'server bad' loaded.cfg"`);
	const leaving = await site.addInstance("b");
	site.start(["-config", "tool.hcl", "-watch-templates", "-command-retry=false"]);
	await site.isReady(true);

	const bad = await site.addInstance("bad");
	await site.logs("will not run again");
	await site.logs("Runtime API");
	await site.fileLists(["a", "b"]);
	await site.serves(["a", "b"]);
	await site.isReady(false);

	site.save("{{ env }}");
	await site.logs("wrong number of args");
	await site.fileLists(["a", "b"]);
	expect(site.reloads()).toBe(3);

	await bad.deregister();
	await leaving.deregister();
	await site.serves(["a"]);
});

test.each([
	["fails", "{{ env }}", "wrong number of args"],
	["waits for a key", `${call("api")}\n# {{ if gt (len (service "api")) 1 }}{{ key "k" }}{{ end }}`, "ran command"],
	["is rolled back", `${call("web")}\n# bad`, "restored the old"],
])("without a socket, a new instance is loaded while the template %s", async (_, lines, message) => {
	const site = await prepareWithoutSocket(`command = "reload" verify = "! grep -q '# bad' loaded.cfg"`);
	site.start(["-config", "tool.hcl", "-watch-templates"]);
	await site.isReady(true);

	const logLength = site.output().length;
	site.save(lines);
	await eventually(message, () => site.output().includes(message, logLength));
	await site.addInstance("b");
	await site.serves(["a", "b"]);
});

test("without a socket, a new instance is loaded although verify has failed once", async () => {
	const site = await prepareWithoutSocket(`command = "reload" verify = "! rm hiccup"`);
	site.start(["-config", "tool.hcl"]);
	await site.isReady(true);

	site.edit("hiccup", () => "yes");
	await site.addInstance("b");
	await eventually("the second attempt", () => site.reloads() === 4);
	await site.isReady(true);
	await site.serves(["a", "b"]);
});

test("without a socket, a wrong port is rolled back in a slot that is not named after its instance", async () => {
	const site = await prepareWithoutSocket(`command = "reload" verify = "! grep -q ':9 ' loaded.cfg"`);
	site.save(`default-server inter 9s check\n${call("api")}`);
	site.start(["-config", "tool.hcl", "-command-retry=false"]);
	await site.isReady(true);
	const b = await site.addInstance("b");
	await site.serves(["a", "b"]);
	await site.isReady(true);
	expect(site.read("haproxy.cfg")).not.toContain("server b ");

	await b.register({ Port: 9 });
	await site.logs("will not run again");
	expect(site.read("loaded.cfg")).toContain(`:${b.port} `);
	await site.serves(["a", "b"]);
	await site.isReady(false);
});

test("without a socket, a rollback does not bring back an instance whose ID has passed to another machine", async () => {
	const site = await prepareWithoutSocket(`verify = "! grep -q ':9 ' loaded.cfg"`);
	const leaving = await site.addInstance("b");
	// Without a free slot, the new instance gets the server that is named after the old one.
	site.save(`default-server inter 9s check\n${call("site=api")}`);
	const backend = `backend "site" { service = "api" slots = 2 }`;
	const block = `socket = "${site.host}:9999" config = "haproxy.cfg" reload = "reload" ${backend}`;
	site.edit("tool.hcl", (text) => `${text} haproxy { ${block} }`);
	site.edit("bin/reload", (text) => text.replace("sed ", "cat haproxy.cfg >>history; sed "));
	site.start(["-config", "tool.hcl"]);
	await site.serves(["a", "b"]);
	await site.logs("Runtime API");

	site.edit("history", () => "");
	const [Node, Address] = [`${site.host}-other`, site.host];
	await agent.client.catalog.register({ Node, Address });
	const service = { ID: "b", Service: "api", Port: 9 };
	const result = await agent.client.txn.apply([
		{ service: { verb: "delete", node: site.host, service } },
		{ service: { verb: "set", node: Node, service } },
	]);
	expect(result.committed).toBe(true);
	onTestFinished(async () => void (await agent.client.catalog.deregister({ Node })));

	await site.logs("verify: ");
	await site.serves(["a"]);
	expect(site.read("history")).toContain(":9 ");
	expect(site.read("history")).not.toContain(`:${leaving.port} `);
});

test("a file that is put back lacks an instance that has left during verify, also with wait", async () => {
	const verify = "test ! -e broken || { echo yes >verifying; until test -e go; do sleep 0.1; done; false; }";
	const site = await prepareWithoutSocket(`command = "reload" verify = "${verify}" wait = "2s:2s"`);
	const leaving = await site.addInstance("b");
	site.edit("bin/reload", (text) => text.replace("sed ", "grep -c 'server b ' haproxy.cfg >>history; sed "));
	site.start(["-config", "tool.hcl"]);
	await site.isReady(true);

	site.edit("broken", () => "yes");
	await site.addInstance("c");
	await eventually("verify", () => site.read("verifying") !== "");
	await leaving.deregister();
	site.edit("go", () => "yes");

	await eventually("the load of the file that was put back", () => site.reloads() >= 4);
	expect(site.read("history").split("\n")[3]).toBe("0");
	await site.serves(["a", "c"]);
});

test("a file stays if the command fails with the old one too, so that HAProxy starts from it", async () => {
	const site = await prepare(`{{ if service "spare" }}${call("web")}{{ else }}${call("api")}{{ end }}`);
	site.edit("tool.hcl", () => templateBlock(`command = "test ! -e broken && reload" on_fail = "rollback"`));
	site.start(["-config", "tool.hcl", "-command-retry=false"]);
	await site.isReady(true);

	site.edit("broken", () => "yes");
	await site.addInstance("s", { service: "spare" });
	await site.logs("will not run again");
	await site.fileLists(["w"]);
	await site.serves(["a"]);
	await site.isReady(false);

	await site.reloadByHand();
	await site.serves(["w"]);
});

test("-once starts the dead HAProxy of a block, although the file is unchanged", async () => {
	const site = await prepare(call("api"));
	// The directory's own path is too long for the block's socket.
	symlinkSync(site.path(""), site.path("../site"));
	const block = `socket = "${site.path("../site/haproxy.sock")}" config = "haproxy.cfg" reload = "reload"`;
	site.edit("tool.hcl", () => `${templateBlock("")} haproxy { ${block} }`);
	const runOnce = async () => [(await site.run("-once", "-config", "tool.hcl")).exitCode, site.reloads()];
	expect([await runOnce(), await runOnce()]).toEqual([
		[0, 1],
		[0, 1],
	]);

	process.kill(Number(site.read("haproxy.pid")), "SIGKILL");
	await eventually("the end of HAProxy", () => site.processes().length === 0);
	const script = site.read("bin/reload");
	site.edit("bin/reload", () => "#!/bin/sh\nexit 1\n");
	expect(await runOnce()).toEqual([14, 1]);

	// A reboot also removes the socket.
	rmSync(site.path("haproxy.sock"));
	site.edit("bin/reload", () => script);
	expect(await runOnce()).toEqual([0, 2]);
	await site.serves(["a"]);
});

test("servers that a block's socket refuses are reloaded, verified and rolled back, also with -once", async () => {
	const site = await prepare(call("api"));
	const socket = `${site.host}:9999`;
	site.edit("haproxy.ctmpl", (text) => text.replace("global", `global\nstats socket ${socket} level user`));
	const template = `source = "haproxy.ctmpl" destination = "haproxy.cfg" verify = "! grep -q 'server bad' haproxy.cfg"`;
	const block = `socket = "${socket}" config = "haproxy.cfg" reload = "reload"`;
	site.edit("tool.hcl", () => `template { ${template} } haproxy { ${block} }`);
	expect(await site.run("-once", "-config", "tool.hcl")).toMatchObject({ exitCode: 0 });

	const bad = await site.addInstance("bad");
	expect(await site.run("-once", "-config", "tool.hcl")).toMatchObject({ exitCode: 14 });
	await site.fileLists(["a"]);
	expect(site.reloads()).toBe(3);

	await bad.deregister();
	await site.addInstance("b");
	expect(await site.run("-once", "-config", "tool.hcl")).toMatchObject({ exitCode: 0 });
	await site.serves(["a", "b"]);
});

test("a file can move its socket, and an edit by hand is followed until it is replaced and kept", async () => {
	const site = await prepare(call("api"));
	const tool = site.start();
	await site.isReady(true);
	site.edit("haproxy.ctmpl", (text) => text.replace("haproxy.sock", "moved.sock"));
	tool.child.kill("SIGHUP");
	await eventually("the reload", () => site.reloads() === 2);
	await site.isReady(true);

	site.edit("haproxy.cfg", (text) => text.replace('from "api"', 'from "web"'));
	await site.reloadByHand();
	await site.serves(["w"]);
	await site.addInstance("b");
	await site.serves(["a", "b"]);
	expect(site.output().match(/WARN.*|ERR.*/g)).toEqual([expect.stringContaining("changed by somebody else")]);
	expect(site.read(".haproxy.cfg.foreign")).toContain('from "web"');
});

test.each(["blue.api", "site=blue.api@dc1"])("%s selects a tag without a block", async (text) => {
	const site = await prepare(call(text));
	await site.addInstance("b", { Tags: ["blue"] });
	site.start();
	await site.isReady(true);
	await site.addInstance("c", { Tags: ["blue"] });
	await site.serves(["b", "c"]);
	expect(site.reloads()).toBe(1);
});

test.each([
	[`${call("site=api")}\n${call("site=web")}`, "haproxy.ctmpl:11: haproxyServers: backend site cannot follow"],
	["{{ env }}", "wrong number of args"],
	[`${call("web")} ssl`, "haproxy.ctmpl:10: the text after haproxyServers"],
])("the edit %j is refused, and the file keeps following", async (lines, message) => {
	const site = await prepare(call("api"));
	const tool = site.start();
	await site.isReady(true);

	site.save(lines);
	tool.child.kill("SIGHUP");
	await site.logs(message);
	await site.addInstance("b");
	await site.serves(["a", "b"]);
	await site.fileLists(["a", "b"]);
	await site.isReady(false);
});

test.each([
	[`${call("api")}\ncookie ID insert`, ["a", "b"]],
	[`${call("api")} check`, ["a", "b"]],
	[`${call("api")}\n${call("web")}`, ["a", "b", "w"]],
])("%j works with a warning", async (lines, served) => {
	const site = await prepare(lines);
	site.start();
	await site.isReady(true);
	await site.addInstance("b");
	await site.serves(served);
	expect(site.output()).toMatch(/WARN.*haproxy.ctmpl:10: /);
});
