import { afterAll, beforeAll, expect, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Background, eventually } from "../support/programs.ts";
import { useDir } from "./directory.ts";

// Tests that the agent learns of a disco-template that has vanished, and of a file that lists no server.

const { path, file, daemon, content } = useDir();
let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

function render(name: string, text: string, ...more: readonly string[]): Background {
	file(`${name}.in`, text);
	return daemon("-consul-addr", agent.address, "-template", `${path(`${name}.in`)}:${path(name)}`, ...more);
}

const announced = async ({ child }: Background) =>
	(await agent.client.consumers.tools()).find(({ ID }) => ID === String(child.pid));

test("only a disco-template that ends without a goodbye is missed, until its file has a new one", async () => {
	const start = (name: string, ...more: readonly string[]) => render(name, '{{ keyOrDefault "a" "" }}', ...more);
	const job = `until [ -e ${path("done")} ]; do sleep 0.1; done`;
	const [killed, reloaded] = [start("killed"), start("reloaded")];
	const [terminated, interrupted] = [start("terminated"), start("interrupted")];
	const [supervising, finished] = [start("supervising", "-exec", "sleep 60"), start("finished", "-exec", job)];
	const all = [killed, reloaded, terminated, interrupted, supervising, finished];

	for (const each of all) await eventually("the announcement", () => announced(each));
	// The agent misses only a tool that has run for five seconds.
	const endMs = Date.now() + 6_000;
	await eventually("a long run", () => Date.now() > endMs);
	const { StartedAt } = (await announced(reloaded)) ?? {};
	reloaded.child.kill("SIGHUP");
	await eventually("the reload", async () => (await announced(reloaded))?.StartedAt !== StartedAt);

	file("done", "");
	const stops = [terminated.stop("SIGTERM"), interrupted.stop("SIGINT"), supervising.stop("SIGTERM"), finished.exited];
	await Promise.all([...stops, killed.stop("SIGKILL"), reloaded.stop("SIGKILL")]);
	const states = async () => (await Promise.all(all.map(announced))).map((tool) => tool?.Ready);
	await expect.poll(states, { timeout: 40_000 }).toEqual([false, false, undefined, undefined, undefined, undefined]);
	expect((await announced(killed))?.Summary).toContain(path("killed"));

	start("killed");
	await expect.poll(() => announced(killed), { timeout: 20_000 }).toBeUndefined();
}, 120_000);

const upstream = (service: string) =>
	`{{ range service ${service} | entriesFor "nginx" }}server {{ .HostPort }};{{ end }}`;
const servers = (service: string) => `{{ nginxServers ${service} }}`;
const backend = (service: string) => `backend ${service}\n{{ haproxyServers "${service}" }}\n`;

test("a file that lists no server for a healthy service is announced, but no list that is meant to be empty", async () => {
	const register = (ID: string, Name: string, Port: number, more = {}) =>
		agent.client.agent.registerService({ ID, Name, Address: "192.0.2.1", Port, ...more });
	await register("web", "web", 0);
	await register("private", "private", 80, { Meta: { route: "http://private.internal" } });
	await register("half-1", "half", 0);
	await register("half-2", "half", 80);
	await register("down", "down", 0, { Check: { TTL: "1h" } });

	const emptiedTexts = [upstream('"web"'), upstream('"private"'), backend("web"), servers('"web"')];
	const emptied = emptiedTexts.map((text, at) => render(`a${at}`, text));
	const healthy = [
		['"half"', '"canary.half"', '"absent"', '"down|any"'].map((name) => upstream(name) + servers(name)).join("\n"),
		backend("half") + backend("down"),
		`{{ range services }}${upstream(".Name")}{{ end }}`,
	].map((text, at) => render(`b${at}`, text));

	const summary = async (tool: Background) => (await announced(tool))?.Summary;
	for (const each of emptied) await expect.poll(() => summary(each), { timeout: 30_000 }).toContain("lists no server");
	for (const each of healthy) await eventually("a ready tool", async () => (await announced(each))?.Ready);
	expect(content("b0")).toContain("192.0.2.1:80");

	await register("web", "web", 80);
	for (const each of emptied.filter((_, at) => at !== 1))
		await eventually("the end of the warning", async () => (await announced(each))?.Ready);
}, 120_000);
