import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { afterAll, it, onTestFinished } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { background, succeed, whileRunning } from "../support/programs.ts";

/**
 * Declares tests in which the three built tools work with an agent. Returns a function that runs `disco` against it.
 */
export function testTools(agent: () => { readonly host: string; readonly port: number }) {
	const dir = temporaryDir();
	afterAll(() => rmSync(dir, { recursive: true }));

	const options = () => ({ cwd: dir, env: { CONSUL_HTTP_ADDR: `${agent().host}:${agent().port}` } });
	const disco = (...args: readonly string[]) =>
		succeed(process.execPath, [resolve("dist/disco.js"), ...args], options());

	function start(name: string, ...args: readonly string[]) {
		const started = background(process.execPath, [resolve(`dist/${name}.js`), ...args], options());
		onTestFinished(() => started.stop());
		return started;
	}

	it("disco-template follows what disco-registrator registers", async () => {
		const { host, port } = agent();
		const [services, rendered] = [join(dir, "services"), join(dir, "servers.cfg")];
		mkdirSync(services);
		writeFileSync(join(dir, "servers.ctmpl"), '{{ range service "api" }}{{ .Address }}:{{ .Port }}{{ end }}');

		const tools = [
			start("disco-registrator", "-ip", host, "-source", `dir=${services}`, `consul://${host}:${port}`),
			start("disco-template", "-template", "servers.ctmpl:servers.cfg"),
		];
		const shows = (text: string) =>
			whileRunning(
				tools,
				`a file with "${text}"`,
				() => existsSync(rendered) && readFileSync(rendered, "utf8") === text,
			);

		await shows("");
		writeFileSync(join(services, "api.json"), JSON.stringify({ image: "api", network_mode: "host", expose: [9001] }));
		await shows(`${host}:9001`);
		rmSync(join(services, "api.json"));
		await shows("");
	});

	it("disco-env restarts its program when a key changes", async () => {
		await disco("kv", "put", "service/api/prod/COLOR", "blue");
		const env = start("disco-env", "-prefix", "service/api/prod", "sh", "-c", 'echo "color $COLOR"; exec sleep 600');
		await whileRunning([env], "the first value", () => env.output().includes("color blue"));
		await disco("kv", "put", "service/api/prod/COLOR", "green");
		await whileRunning([env], "the second value", () => env.output().includes("color green"));
	});

	return disco;
}
