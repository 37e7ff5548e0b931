import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { type Background, background, eventually, succeed } from "../support/programs.ts";

const host = `${newNetwork()}.1`;
const dir = temporaryDir();
const running: Background[] = [];

afterAll(async () => {
	await Promise.all(running.map((each) => each.stop()));
	rmSync(dir, { recursive: true });
});

/** Returns a block of the recipe in docs/reference/metrics.md. */
function block(language: string): string {
	const [, recipe = ""] = readFileSync("docs/reference/metrics.md", "utf8").split("## Scrape a secure cluster");
	const [, text = ""] = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, "s").exec(recipe) ?? [];
	return text.replace(/^ {3}/gm, "").replaceAll("/etc/prometheus", dir);
}

it("Prometheus scrapes a secure cluster with the documented recipe", { timeout: 90_000 }, async () => {
	mkdirSync(join(dir, "bin"));
	writeFileSync(join(dir, "bin/disco"), `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`);
	chmodSync(join(dir, "bin/disco"), 0o755);

	const env = { HOME: dir, XDG_CONFIG_HOME: "", PATH: `${dir}/bin:${process.env["PATH"]}` };
	// The recipe does not use loopback addresses. On loopback, HTTPS is enabled only if its port is set.
	const settings = [block("hcl").replace("0.0.0.0", host), "ports { https = 8501 }"].flatMap((each) => ["-hcl", each]);
	const own = [`-bind=${host}`, `-data-dir=${dir}/data`];
	const server = background(process.execPath, [program, "cluster", "init", ...own, ...settings], { env });
	running.push(server);
	await eventually("the cluster", () => server.output().includes("is ready: TLS"));
	await succeed("sh", ["-ec", block("sh")], { env, cwd: dir });

	const config = block("yaml").replace(/targets: \[.*?\]/, `targets: ["${host}:8501"]`);
	writeFileSync(join(dir, "prometheus.yaml"), `global: { scrape_interval: 1s }\n${config}`);
	const files = [`--config.file=${dir}/prometheus.yaml`, `--storage.tsdb.path=${dir}/series`];
	running.push(background("prometheus", [...files, `--web.listen-address=${host}:9090`]));

	const value = await eventually("the metric", async () => {
		const response = await fetch(`http://${host}:9090/api/v1/query?query=consul_raft_can_write`);
		const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
		return data.result[0]?.value[1];
	});
	expect(value).toBe("1");
});
