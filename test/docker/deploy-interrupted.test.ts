import { expect, it } from "vitest";
import { type Background, eventually, whileRunning } from "../support/programs.ts";
import { openStream } from "./deploy-project.ts";
import {
	afterMigration,
	expectComposeAgrees,
	migration,
	newProject,
	prints,
	timeoutMs,
	useDeployMachine,
	visit,
} from "./deploy-steps.ts";

const { isDraining } = useDeployMachine();

for (const order of ["start-first", "stop-first"]) {
	it(
		`survives Ctrl-C and kill -9 at each step of ${order}`,
		async () => {
			const shop = newProject(order);
			const fields = { replicas: 2, depends_on: afterMigration, environment: { STOP_MS: "1500" } };
			const write = (version: string) =>
				shop.write({
					migrate: migration("sleep 1"),
					web: shop.web(version, { ...fields, update: { order, monitor: "2s" } }),
				});
			write("v0");
			await shop.deploy();
			const visitors = await visit(shop);

			const hasSuccessor = async () => (await shop.containers()).length > 3;
			const isMigrating = async () => (await shop.docker("ps")).includes(`${order}-migrate`);
			const steps = [
				isMigrating,
				hasSuccessor,
				isDraining,
				/started/,
				...(order === "start-first" ? [/watched/] : [/stopping/]),
			];

			async function interrupt(step: (typeof steps)[number], signal: NodeJS.Signals): Promise<Background> {
				// An open request keeps the command in the draining step.
				const endStream =
					order === "start-first" || step === isDraining ? await openStream(`${order}.test`) : undefined;
				const run = shop.start();
				await (step instanceof RegExp ? prints(run, step) : whileRunning([run], step.name, step, 90_000));
				run.child.kill(signal);
				await run.exited;
				await endStream?.();
				return run;
			}

			for (const [at, step] of steps.entries()) {
				write(`v${at + 1}`);
				const interrupted = await interrupt(step, "SIGINT");
				expect(interrupted.output()).toMatch(/interrupted.*(?:Rolled back|before any service)/s);
				await visitors.get(`v${at}`);
				await eventually("the migration ends", async () => !(await isMigrating()));

				await interrupt(step, "SIGKILL");
				expect(await shop.deploy()).toContain("Continuing the unfinished deployment");
				await visitors.get(`v${at + 1}`);
				expect(await shop.containers()).toHaveLength(3);
			}

			// The last two steps are the removal of the old containers, and a rollback.
			for (const version of order === "start-first" ? ["last", "crashes"] : []) {
				write(version);
				const since = `--since=${Date.now() / 1_000}`;
				const isStopping = async () => (await shop.docker("events", since, "--until=0s", "--filter=event=kill")) !== "";
				const run = shop.start();
				await eventually("the step", version === "last" ? isStopping : () => run.output().includes("exited"), 90_000);
				await run.stop("SIGKILL");
				write("last");
				await shop.deploy();
				await visitors.get("last");
			}
			await expectComposeAgrees(shop);
			expect(await visitors.failures()).toEqual({});
		},
		timeoutMs,
	);
}
