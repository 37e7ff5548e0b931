/**
 * Runs real agents under load and faults for the given time, and checks that they kept all their guarantees: `npm run
 * soak -- 30m [--docker] [--load SHARE] [--seed N] [--dir DIRECTORY]`. With `--docker`, containers run in a real engine
 * instead of a simulated one. Needs root and a build.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { parseDurationMs } from "../../lib/duration.ts";
import { canSeparate, SeparateNetworks } from "../cluster/separate-networks.ts";
import { type SoakResult, soak } from "./soak.ts";
import { machineCount } from "./world.ts";

const { values, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		seed: { type: "string" },
		dir: { type: "string" },
		docker: { type: "boolean", default: false },
		load: { type: "string", default: "1" },
	},
});
const forMs = parseDurationMs(positionals[0] ?? "3m", "the duration");
const seed = Number(values.seed ?? Date.now() % 1_000_000);
const load = Number(values.load);
if (!Number.isInteger(seed) || !(load > 0)) {
	console.error("usage: npm run soak -- [DURATION] [--docker] [--load SHARE] [--seed N] [--dir DIRECTORY]");
	process.exit(2);
}
if (!canSeparate) {
	console.error("the soak needs root, iproute2, nsenter and iptables");
	process.exit(1);
}
const dir = resolve(values.dir ?? mkdtempSync(join(tmpdir(), "disco-soak-")));
mkdirSync(dir, { recursive: true });
const networks = await SeparateNetworks.create(machineCount);
let { violations, checkCount, skippedCount }: SoakResult = {
	violations: ["it did not end"],
	checkCount: 1,
	skippedCount: 0,
};
try {
	({ violations, checkCount, skippedCount } = await soak({
		dir,
		networks,
		forMs,
		seed,
		hasDocker: values.docker,
		load,
		say: (text) => console.log(text),
	}));
} finally {
	await networks.close();
}
for (const violation of violations.slice(0, 20)) console.log(`violated: ${violation.slice(0, 1_000)}`);
if (violations.length > 0) {
	writeFileSync(join(dir, "violations.txt"), violations.join("\n"));
	console.log(`logs and samples are in ${dir}; --seed ${seed} repeats the order of the faults`);
	process.exitCode = 1;
} else if (values.dir === undefined) rmSync(dir, { recursive: true, force: true });
console.log(
	`${Math.max(0, checkCount - violations.length)} passed, ${violations.length} failed, ${skippedCount} skipped`,
);
