/**
 * Compares disco-template with consul-template on a real Vault, in alternating runs: the requests for 20 secrets, and
 * the time of `-once` with 200 secrets and without any, also as the mean CPU time of the program and of Vault. Needs
 * root.
 *
 *   npm run bench -- secrets [ROUNDS]
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { privateNetwork, rootToken, startVault } from "../test/secrets/servers.ts";
import { succeed } from "../test/support/programs.ts";
import { programPath } from "../test/support/tools.ts";
import { comparison, type Unit } from "./report/cells.ts";
import { report } from "./report/table.ts";

// Node 20 reads these certificates at each start, which takes about 50 ms. The measured programs use no TLS.
delete process.env["NODE_EXTRA_CA_CERTS"];

/** Returns the CPU time of a process, or of its children that have exited (proc(5)). */
function readCpuMs(pid: number | undefined, of: "itself" | "children"): number {
	const fields = readFileSync(`/proc/${pid}/stat`, "latin1")
		.replace(/^.*\) /, "")
		.split(" ");
	const [user, system] = fields.slice(of === "itself" ? 11 : 13);
	return 10 * (Number(user) + Number(system));
}

const rounds = Number(process.argv[2] ?? 15);
const programs = [[process.execPath, "dist/disco-template.js"], [programPath("consul-template")]] as const;
const rows: (readonly string[])[] = [];
const addRow = (label: string, unit: Unit, [disco = [], peer = []]: readonly (readonly number[])[]) =>
	rows.push([label, ...comparison(unit, disco, peer)]);

const network = await privateNetwork();
try {
	const vault = await startVault(network);
	const [source, destination] = [join(network.dir, "in"), join(network.dir, "out")];
	const names = Array.from({ length: 200 }, (_, at) => `s${at}`);
	for (const name of names) await vault.call(`secret/data/${name}`, { data: { name } });
	const args = ["-once", "-vault-renew-token=false", "-template", `${source}:${destination}`];
	const use = (count: number) => {
		const used = names.slice(0, count);
		writeFileSync(
			source,
			used.map((name) => `{{ with secret "secret/${name}" }}{{ .Data.data.name }}{{ end }}`).join(),
		);
		return used.join();
	};
	use(20);
	const requests: number[][] = [];
	for (const [program, ...before] of programs) {
		vault.traffic.requests.length = 0;
		await succeed(program, [...before, ...args], { env: { VAULT_ADDR: vault.address, VAULT_TOKEN: rootToken } });
		requests.push([vault.traffic.requests.length]);
	}
	addRow("20 secrets: requests", "", requests);

	for (const count of [200, 0]) {
		const expected = use(count);
		const times = programs.map((): number[] => []);
		const runs = programs.map((words) => ({ words, ownMs: 0, vaultMs: 0 }));
		for (let round = 0; round < rounds; round++) {
			for (const [at, run] of runs.entries()) {
				const { words } = run;
				writeFileSync(destination, "old");
				const [ownMs, vaultMs] = [readCpuMs(process.pid, "children"), readCpuMs(vault.pid, "itself")];
				const beganMs = performance.now();
				const { stderr } = await network.run([...words, ...args], {
					VAULT_ADDR: "http://127.0.0.1:8200",
					VAULT_TOKEN: rootToken,
				});
				times[at]?.push(performance.now() - beganMs);
				run.ownMs += readCpuMs(process.pid, "children") - ownMs;
				run.vaultMs += readCpuMs(vault.pid, "itself") - vaultMs;
				if (readFileSync(destination, "utf8") !== expected) throw new Error(`${words.join(" ")} failed: ${stderr}`);
			}
		}

		const title = count === 0 ? "no secret" : `${count} secrets`;
		addRow(`${title}: time`, "ms", times);
		if (count === 0) continue;

		const mean = (key: "ownMs" | "vaultMs") => runs.map((run) => [run[key] / rounds]);
		addRow(`${title}: mean CPU time of the program`, "ms", mean("ownMs"));
		addRow(`${title}: mean CPU time of Vault`, "ms", mean("vaultMs"));
	}
} finally {
	await network.close();
}
report({ name: "Secrets", head: ["", "disco-template", "consul-template", "disco is"], rows });
