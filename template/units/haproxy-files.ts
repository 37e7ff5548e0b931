import { hash } from "node:crypto";
import type { Observation, Purpose } from "../../lib/apply/steps.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ExecConfig, TemplateConfig } from "../config/index.ts";
import { bytesOfText, bytesToText } from "../gotmpl/index.ts";
import {
	type Destination,
	extractStructure,
	type Haproxy,
	type PreparedWrite,
	readRegularFile,
	splitFile,
} from "../haproxy/index.ts";
import type { Supervisor } from "../process/supervisor.ts";
import type { PreparedFile } from "../publish/write-file.ts";
import type { BundledFile } from "../render/bundle.ts";
import { mostUrgent } from "../runner/index.ts";

/** A new HAProxy has a third of the command's timeout to reply, but at least this long. */
const loadTimeoutMsMin = 10_000;

/** Describes how a configuration reaches its HAProxy processes. */
export interface ProxySettings {
	readonly haproxy: Haproxy;
	readonly exec: ExecConfig | undefined;
	readonly isBalancer: boolean;
	readonly program: Pick<Supervisor, "started" | "mayBeStopping">;
}

interface UnitSteps {
	readonly members: readonly TemplateConfig[];
	readonly waitMs: number;
	readonly commandTimeoutMs: number;
	readonly hasCommand: boolean;
	/** Whether a file that fails `verify` is rolled back. */
	readonly verifies: boolean;
	readonly rewrite: (file: BundledFile) => Promise<void>;
}

/** Connects the steps of a unit to the drivers of its files with `haproxyServers`. It ignores all other files. */
export class HaproxyFiles {
	readonly #settings: ProxySettings;
	readonly #paths: readonly string[];
	readonly #hasCommand: boolean;
	readonly #log: Logger;
	/** A hash of the structure on the disk of each file whose servers belong to the balancer's routes. */
	readonly #routeStructures = new Map<string, string>();

	constructor(settings: ProxySettings, steps: UnitSteps, log: Logger) {
		this.#settings = settings;
		this.#paths = steps.members.map(({ destination }) => destination);
		this.#hasCommand = steps.hasCommand;
		this.#log = log;

		for (const [member, { destination, forEach }] of steps.members.entries()) {
			if (forEach !== undefined) continue;
			const rewrite = (text: string) => steps.rewrite({ member, destination, text });
			settings.haproxy.attach(destination, {
				...findReload(destination, settings, steps),
				waitMs: steps.waitMs,
				verifies: steps.verifies,
				rewrite,
			});
		}
	}

	get #drivers() {
		return this.#paths.flatMap((path) => this.#settings.haproxy.driverFor(path) ?? []);
	}

	get #active() {
		return this.#drivers.filter(({ isActive }) => isActive);
	}

	/** Returns whether each of HAProxy's files needs a reload, and the steps before and after they are replaced. */
	async prepareWrite(files: readonly BundledFile[]) {
		const writes = new Map<string, PreparedWrite>();
		for (const { destination, text } of files) {
			const driver = this.#settings.haproxy.driverFor(destination);
			const write = driver?.isActive ? await driver.prepareWrite(text) : this.#prepareRoutes(destination, text);
			if (write !== undefined) writes.set(destination, write);
		}
		return writes;
	}

	#prepareRoutes(path: string, text: string) {
		if (!this.#settings.isBalancer) return undefined;
		const split = splitFile(text);
		const hasOnlyRoutes = split.sections.length > 0 && split.sections.every(({ service }) => service === undefined);
		if (!hasOnlyRoutes) {
			this.#routeStructures.delete(path);
			return undefined;
		}

		const previous = this.#routeStructures.get(path) ?? hashStructure(readRegularFile(path, this.#log) ?? "");
		const structure = hashStructure(text, split);
		return { needsReload: structure !== previous, after: () => void this.#routeStructures.set(path, structure) };
	}

	/** Returns whether HAProxy would have to load a file with `haproxyServers` for more than its servers. */
	changesStructure({ destination, previous }: PreparedFile, text: string): boolean {
		const { haproxy, isBalancer } = this.#settings;
		if (isBalancer || previous === undefined || !haproxy.driverFor(destination)?.isActive) return false;
		return extractStructure(bytesToText(previous)) !== extractStructure(text);
	}

	/** Called before the unit's command. Error: `HAPROXY_NOT_LOADED`. */
	async beforeCommand({ kind }: Purpose): Promise<void> {
		if (kind !== "rollback") for (const driver of this.#active) await driver.beforeReload();
	}

	/** Waits until HAProxy has loaded the files after the unit's command. Error: `HAPROXY_NOT_LOADED`. */
	async confirm(): Promise<void> {
		for (const driver of this.#active) if (driver.destination?.reloadedBy === "command") await driver.confirm();
	}

	applied(): void {
		for (const driver of this.#active) if (!driver.isReloadedByExec) driver.applied();
	}

	/** Restores the previous files, and gives them the current servers. */
	async rollBack<Result>(restore: () => Promise<Result>): Promise<Result> {
		for (const driver of this.#active) await driver.beforeRollback();
		const result = await restore();
		this.#routeStructures.clear();
		await this.refreshServers();
		return result;
	}

	/** Called after the command of a rollback. If that has failed too, the driver notices the difference. */
	rolledBack(): void {
		for (const driver of this.#active) driver.applied();
	}

	/** Called when the files have an earlier text again, whose instances may have left since. */
	async refreshServers(): Promise<void> {
		for (const driver of this.#active) await driver.refreshServers();
	}

	/** Implements `RunnerTemplate.maintain`. */
	async maintain({ isStuck, isRendered }: Record<"isStuck" | "isRendered", boolean>): Promise<boolean> {
		let hasWritten = false;
		for (const driver of this.#drivers) if (await driver.maintain(isStuck, isRendered)) hasWritten = true;
		return hasWritten;
	}

	get hasFailingFeed(): boolean {
		return this.#drivers.some(({ hasFailingFeed }) => hasFailingFeed);
	}

	/** Implements `RunnerTemplate.observe`. A command and `-exec` both run, because either may be the reload. */
	observe(step: "command" | "exec", isRendered: boolean): Observation {
		const { program } = this.#settings;
		const observations = this.#active.map((driver) => {
			const seen = driver.observe();
			const isLastStep = driver.isReloadedByExec === (step === "exec");
			// `verify` runs before `-exec`, so without a command it would only find that HAProxy is down.
			const hasWork = step === "exec" ? isLastStep : this.#hasCommand || seen !== "down";
			if (!hasWork) return "unknown";

			// The file may be from an earlier boot, so an HAProxy that we have never seen waits for the first rendering.
			if (seen === "unstarted") return isLastStep && isRendered ? "down" : "unknown";

			// A program that outlives HAProxy's socket is another program, or an HAProxy that was asked to stop.
			const leavesProgram = step === "exec" && program.started() && (this.#hasCommand || program.mayBeStopping());
			return seen === "down" && leavesProgram ? "unknown" : seen;
		});
		return mostUrgent(observations);
	}
}

/** Finds the last step that can reload HAProxy. With both a command and `-exec`, either may be the one that does. */
function findReload(
	path: string,
	{ haproxy, exec, isBalancer }: ProxySettings,
	{ hasCommand, commandTimeoutMs }: UnitSteps,
): Pick<Destination, "reloadedBy" | "canRepair" | "loadTimeoutMs"> {
	const block = haproxy.blockFor(path);
	const usesExec = exec !== undefined && exec.reloadSignal !== "none" && block?.reload === undefined;
	const loadTimeoutMs = Math.max(loadTimeoutMsMin, (usesExec ? exec.timeoutMs : commandTimeoutMs) / 3);

	if (!usesExec) return { reloadedBy: hasCommand ? "command" : undefined, canRepair: hasCommand, loadTimeoutMs };
	if (!isBalancer) return { reloadedBy: "exec", canRepair: true, loadTimeoutMs };
	return { reloadedBy: "balancer", canRepair: block === undefined, loadTimeoutMs };
}

/** The structure itself is nearly as large as the file, which has several megabytes with thousands of routes. */
function hashStructure(text: string, split = splitFile(text)): string {
	return hash("sha256", bytesOfText(extractStructure(text, split)));
}
