import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { outcome } from "../support/programs.ts";

// Runs the blocks marked `sh` of the user pages, because these commands must work. Each page runs as one script in its own
// folder and network, with an agent that uses the default ports. docs/install.md is tested by scripts/package-check.sh and
// test/docker instead.

const pages = readdirSync("docs").filter((name) => name.endsWith(".md") && name !== "install.md");
const blocksOf = (page: string) =>
	[...readFileSync(`docs/${page}`, "utf8").matchAll(/^```sh\n([\s\S]*?)^```$/gm)].map(([, block = ""]) => block);
const withCommands = pages.filter((page) => blocksOf(page).length > 0);

const root = mkdtempSync(join(tmpdir(), "disco-documents-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** The programs on the PATH, as after an installation, and the files that the pages mention. */
const bin = join(root, "bin");
mkdirSync(bin);
const put = (path: string, text: string) => {
	writeFileSync(path, text);
	chmodSync(path, 0o755);
};
for (const program of ["disco", "disco-template", "disco-env", "disco-registrator"]) {
	put(join(bin, program), `#!/bin/sh\nexec "${process.execPath}" "${resolve(`dist/${program}.js`)}" "$@"\n`);
}

/** Only this page needs tokens. With the default policy, everybody may still do everything else. */
const settings = (page: string) => `kv_history = { "app/" = "20" } acl { enabled = ${page === "access-control.md"} }`;

const prelude = (page: string) => `
ip link set lo up
disco agent -dev -log-level=warn -hcl '${settings(page)}' >agent.log 2>&1 &
until disco kv put ready yes >/dev/null 2>&1; do sleep 0.1; done
set -eux
`;

describe("commands in the documentation", () => {
	it("exist", () => expect(withCommands.length).toBeGreaterThan(3));

	it.each(withCommands)("of docs/%s work", async (page) => {
		const folder = join(root, page.replace(".md", ""));
		mkdirSync(folder, { recursive: true });
		for (const script of ["report.sh", "handler"]) put(join(folder, script), "#!/bin/sh\necho done\n");
		writeFileSync(join(folder, "script"), `${prelude(page)}\n${blocksOf(page).join("\n")}`);
		const alone = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "script"];
		const { exitCode, stdout, stderr } = await outcome("unshare", alone, {
			cwd: folder,
			env: { PATH: `${bin}:${process.env["PATH"]}`, CONSUL_HTTP_ADDR: undefined },
			timeoutMs: 100_000,
		});
		expect(exitCode, `${stdout}\n${stderr}`.slice(-3000)).toBe(0);
	});
});
