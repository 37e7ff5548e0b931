import { nodeClock, notifySystemdReady } from "../../lib/node/index.ts";
import { createExecMark } from "../process/attempt-marks.ts";
import type { Supervisor } from "../process/supervisor.ts";
import { logWithExcerpt } from "../render/source-excerpt.ts";
import { createNginxWatch } from "../report/nginx-watch.ts";
import { watchUnreadFiles } from "../report/unread-files.ts";
import { createWatchHealth } from "../report/watch-health.ts";
import { createRunner, type RunnerTemplate } from "../runner/index.ts";
import type { Unit } from "../units/unit.ts";
import { visibleVariables } from "./child-variables.ts";
import { notifyExec } from "./proxies.ts";
import { type Dependencies, type PreparedSession, reloadsTemplates, type SessionOptions } from "./session-parts.ts";
import { formatWaitLines, reasonFor } from "./session-status.ts";
import { createSessionWatches } from "./session-watches.ts";

/** How long `-once` waits for HAProxy's servers to match the catalog. */
const haproxySyncTimeoutMs = 10_000;

/** Creates the runner, and the watches that deliver its data. */
export function createRunnerAndWatches(
	deps: Dependencies,
	units: readonly Unit[],
	templates: readonly RunnerTemplate[],
	program: Supervisor,
	options: SessionOptions,
): Pick<PreparedSession, "health" | "nginx" | "unreadFiles" | "watches" | "runner"> {
	const { config, log, haproxy, balancer } = deps;

	const health = createWatchHealth(nodeClock.nowMs);
	const listDestinations = ({ members }: Unit) => members.map((each) => each.config.destination);
	const nginx = createNginxWatch(units.flatMap(listDestinations));
	// A balancer runs its proxy itself. Without a command at the start, the age of a file's copy says nothing.
	const judged = units.filter(({ actions }) => balancer === undefined && actions.commandAtStart);
	const unreadFiles = watchUnreadFiles(judged.flatMap(listDestinations), nodeClock);
	// The watches and the runner refer to each other, but the watches do not call the runner until it exists.
	const watches = createSessionWatches(deps, health, options, certificateDestinations(units), () => runner);

	const programEnd = new AbortController();
	void program.ended.then(() => programEnd.abort());

	let hasNotified = false;
	function notifyReady(): void {
		if (hasNotified) return;
		hasNotified = true;
		notifySystemdReady(visibleVariables(config), ({ message }) => log.warn(`failed to notify systemd: ${message}`));
	}

	let hasRendered = false;
	const runner = createRunner({
		clock: nodeClock,
		templates,
		watches,
		once: config.once,
		parseOnly: config.parseOnly,
		commandFatal: config.compat,
		retriesCommands: config.retriesCommands,
		execMark: createExecMark(config, nodeClock, (message) => log.warn(message)),
		awaitsExec: config.exec?.mode === "command" || config.exec?.mode === "reload-word",
		compat: config.compat,
		onError: (error) => logWithExcerpt(log, error),
		async onRendered(changed, isSkipped = false) {
			const isFirst = !hasRendered;
			hasRendered = true;
			notifyReady();

			if (config.dry) return undefined;
			if (isSkipped) program.skipStart();

			const notify = () => notifyExec(changed, program, balancer);
			const runs = (isFirst || changed) && !isSkipped;
			const error = await (runs ? haproxy.aroundExec(notify, programEnd.signal) : notify());
			nginx.look();
			unreadFiles.noteChange();
			return error;
		},
		// The run at the start may wait for a unit that systemd starts only after this one.
		onUpToDate: notifyReady,
		onEarlyRepair: () => haproxy.aroundExec(() => notifyExec(/* changed */ true, program, balancer), programEnd.signal),
		settle: () => Promise.all(haproxy.active.map((driver) => driver.settled(haproxySyncTimeoutMs))),
		onWaiting: (_template, waits) => {
			if (config.compat) return;
			for (const line of formatWaitLines(waits, (id) => reasonFor(id, health, haproxy))) log.warn(line);
		},
		onStale({ name }, stale) {
			if (stale) log.warn(`${name}: its data is older than max_age; applying on_stale`);
			else log.warn(`${name}: its data is up to date again`);
		},
		reloads: reloadsTemplates(config),
		isMaintaining: async () => (await Promise.all(haproxy.active.map((driver) => driver.hasProcess()))).includes(true),
		onDebug: (message) => log.debug(`(runner) ${message}`),
	});

	return { health, nginx, unreadFiles, watches, runner };
}

/** Returns the destinations of the templates that use `pkiCert`. */
function certificateDestinations(units: readonly Unit[]): readonly string[] {
	return units
		.flatMap(({ members }) => members)
		.filter(({ template, config }) => config.forEach === undefined && template.text.includes("pkiCert"))
		.map(({ config }) => config.destination);
}
