/** Writes one line for each world of a test file. docs/internals/deploy.md explains the columns. */
import { afterAll, beforeAll } from "vitest";
import { pinLines, seconds } from "../../test/support/golden-lines.ts";
import { type ContainerModel, type DockerModel, serviceOf, usesOtherNetwork } from "./docker.ts";
import type { Shape } from "./shapes.ts";
import { type Command, World } from "./world.ts";

/** After this time, the last visitor has a response or has left. */
const settleMs = 36_000;

/** Pins the outcomes in `golden/`. Call it at the end of the test file. */
export function pinOutcomes(file: string): void {
	const worlds: World[] = [];
	beforeAll(() => void Object.assign(World, { onCreated: (world: World) => worlds.push(world) }));
	afterAll(() => void Object.assign(World, { onCreated: () => {} }));

	pinLines(`golden/${file}`, async (testName) => {
		const lines: string[] = [];
		for (const [at, world] of worlds.splice(0).entries()) {
			world.stopVisitors();
			await world.wait(settleMs);

			const name = world.title ?? (at === 0 ? testName : `${testName} #${at + 1}`);
			lines.push(`${name} | ${describeOutcome(world)}`);
		}
		return lines;
	});
}

export function describeShape(shape: Shape): string {
	const features = Object.entries(shape).filter(([, value]) => value !== false && value !== 1);
	return features.map(([name, value]) => (value === true ? name.replace(/^has/, "") : `${value} ${name}`)).join(", ");
}

/** Returns whether a command has ended with the exit code 1. */
export const hasFailed = ({ report }: Command) => ["failed", "rolled-back", "refused"].includes(report?.Outcome ?? "");

function describeOutcome(world: World): string {
	const { visits, uploads, longestWaitMs } = world.cluster;
	const failedCount = visits.filter(({ isFailed }) => isFailed).length;
	const lostCount = uploads.filter(({ isLost }) => isLost).length;

	// Nearly every scenario begins with a successful deployment of version 1, which is shown only if nothing follows.
	const isSetup = (command: Command) => command.version.number === 1 && !hasFailed(command);
	const firstAt = world.commands.findIndex((command) => !isSetup(command));
	const commands = world.commands.slice(firstAt);

	// The advice of a command that failed says more than the success of a later one.
	const advising = commands.findLast(hasFailed) ?? commands.at(-1);
	const lastLine = `${advising === commands.at(-1) ? "" : "earlier: "}${advising?.report?.Text ?? "no last line"}`;

	const columns = [
		commands.map(describeCommand).join("; "),
		describeSite(world),
		visits.length > 0 ? `failed ${failedCount} of ${visits.length}, waited ${seconds(longestWaitMs)}` : "no visitors",
		uploads.length > 0 && `lost ${lostCount} of ${uploads.length} uploads`,
		world.dataRisks.length > 0 && `DATA AT RISK: ${[...new Set(world.dataRisks)].join(", ")}`,
		lastLine,
	];
	return columns.filter(Boolean).join(" | ");
}

function describeCommand(command: Command): string {
	const { version, options, report, durationMs } = command;
	const { isRollback, services = [], timeoutMs, interruption, stopped } = options;

	const behaviours = [
		version.behaviour !== "good" && version.behaviour,
		version.database && `db ${version.database}`,
		version.vpn && `vpn ${version.vpn}`,
	];
	const traits = behaviours.filter(Boolean).join(", ");
	const words = [
		stopped && `stop ${stopped} and`,
		isRollback ? "rollback" : `deploy v${version.number}${traits && ` (${traits})`}`,
		...services,
		options.allowsRolledBack && "-allow-rolled-back",
		timeoutMs && `-timeout ${seconds(timeoutMs)}`,
		interruption?.kind === "ctrl-c" && interruption.afterMs <= durationMs && "with Ctrl-C",
	];

	const end = report === undefined ? "killed" : `exit ${Number(hasFailed(command))}`;
	return `${words.filter(Boolean).join(" ")}: ${end} in ${seconds(durationMs)}`;
}

/** Says whether the site works, and which versions of the application and the database are running. */
function describeSite(world: World): string {
	const containers = world.dockers.flatMap((docker) => docker.all.flatMap((each) => describeContainer(docker, each)));
	const running = [...new Set(containers)].sort().join(", ") || "nothing";
	if (world.works()) return `${world.works("/page") ? "serves" : "BROKEN PAGE with"} ${running}`;

	const hasGoodRelease = world.dockers
		.flatMap(({ names }) => [...names])
		.some(([name, { role, behaviour }]) => name.startsWith("disco-release/") && role === "web" && behaviour === "good");
	return `DOWN ${hasGoodRelease ? "despite" : "without"} a good release, with ${running}`;
}

function describeContainer(docker: DockerModel, container: ContainerModel): string[] {
	const { image } = container;
	if (usesOtherNetwork(container) && docker.networkOwner(container) === undefined)
		return [`${serviceOf(container)} WITHOUT NETWORK`];

	if (!["web", "database", "vpn"].includes(image.role)) return [];
	return [`${serviceOf(container)} v${image.version}${docker.listens(container) ? "" : " (not listening)"}`];
}
