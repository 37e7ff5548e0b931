import type { ToolProblem } from "../../../lib/api/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { configRejectedError } from "../../../lib/haproxy/index.ts";
import { routeAddressText } from "../../../lib/routes/index.ts";
import type { RoutesConfig } from "../../config/index.ts";
import type { Template } from "../../runner/index.ts";
import { builtIns, builtInTemplate } from "./built-in.ts";
import type { ProxyDependencies } from "./dependencies.ts";
import { RouteDriver } from "./driver.ts";
import type { ProxyFiles } from "./files.ts";
import { type BoundPorts, boundPorts, newPortProblem } from "./new-ports.ts";
import { PartialCheck, type PartialFailure, withRepair } from "./partial-check.ts";
import { type Publication, RoutePublisher } from "./publisher.ts";

/** The state that HAProxy or nginx should have. */
export interface DesiredState extends Publication {
	/** Whether the state comes from the catalog rather than from saved routes. */
	readonly isLive: boolean;
	/** Whether the proxy's ports are free. */
	readonly hasPorts: boolean;
	/** The time at which the state changes even without new input. */
	readonly expiresAtMs: number;
}

/** The process of HAProxy or nginx. */
export interface ProxyProcess {
	started(): boolean;
	/** Starts the process, or sends it the reload signal if files have changed. */
	rendered(changed: boolean): Promise<DiscoError | undefined>;
}

/**
 * Applies a desired state to HAProxy or nginx. Servers, routes and certificates go through HAProxy's Runtime API. The
 * state is also rendered into the configuration file, which is reloaded if anything else in it has changed.
 */
export class ManagedProxy {
	readonly files: ProxyFiles;
	readonly publisher: RoutePublisher;
	/** Undefined for nginx, and for a passive balancer. */
	readonly driver: RouteDriver | undefined;
	readonly #config: RoutesConfig;
	readonly #dependencies: ProxyDependencies;
	readonly #partialCheck: PartialCheck;
	readonly #builtIn: string;
	#template: Template | undefined;
	#loadedPorts: BoundPorts = new Map();
	#desired: DesiredState | undefined;
	/**
	 * The state of the rendered file. `due` means that it will be loaded after the next rendering, even if that changes
	 * nothing.
	 */
	#file: "unstarted" | "loaded" | "loading" | "due" | "refused" = "unstarted";
	/** Returns false while the runner is still rendering the data from before a reload had to wait. */
	#isRenderingFresh = () => true;
	#reloadError: string | undefined;

	constructor(config: RoutesConfig, dependencies: ProxyDependencies) {
		this.#config = config;
		this.#dependencies = dependencies;
		this.#builtIn = builtInTemplate(config);

		this.files = dependencies.files;
		this.publisher = new RoutePublisher({ ...dependencies, config });
		this.driver =
			config.kind === "haproxy" && !dependencies.passive ? new RouteDriver(config, dependencies) : undefined;
		this.#partialCheck = new PartialCheck(dependencies.checkFile);
	}

	/** Wraps the template of the configuration file, so that it leaves out invalid partials. */
	useTemplate(template: Template): Template {
		this.#template = template;
		return withRepair(template, (text) => this.publisher.fileWork.run(() => this.#partialCheck.repair(text)));
	}

	get template(): { readonly text: string; readonly builtIn: string } {
		return { text: this.#template?.text ?? this.#builtIn, builtIn: this.#builtIn };
	}

	apply(desired: DesiredState, isRetry: boolean): void {
		const hasNewPorts = desired.snapshot.inside?.ports.join() !== this.#desired?.snapshot.inside?.ports.join();
		this.#desired = desired;
		this.driver?.set(desired.snapshot);
		if (!desired.hasPorts) return;

		if (isRetry && this.#file === "refused") this.#file = "due";
		if (isRetry && this.#file !== "loading") this.publisher.repeat();

		const hasRuntimeApi = this.driver?.status().process !== undefined;
		this.publisher.publish(desired, !hasRuntimeApi || hasNewPorts || this.difference(desired) !== undefined);
	}

	/**
	 * Describes a change that is still waiting for a reload. Runtime API commands are not covered, because the driver
	 * retries and reports them.
	 */
	difference({ snapshot }: DesiredState): string | undefined {
		if (this.#reloadError !== undefined) return this.#reloadError;

		for (const { route, backend } of snapshot.backends.values()) {
			if (this.driver?.knowsBackend(backend.name) !== false) continue;
			return `HAProxy has not loaded the rules of ${route === undefined ? backend.name : routeAddressText(route.address)}`;
		}
		return this.#file === "due" ? "HAProxy has not loaded its new file" : undefined;
	}

	/** Called after each rendering. Starts the proxy, or reloads it if it needs the new file. */
	async rendered(changed: boolean, process: ProxyProcess): Promise<DiscoError | undefined> {
		const { driver } = this;
		if (driver !== undefined && process.started()) {
			if (!this.#isRenderingFresh()) return undefined;
			if (changed || this.#file === "due") await this.#reload(driver);
			else await this.#attempt(() => driver.rendered());
			return undefined;
		}

		await this.publisher.fileWork.run(async () => driver?.rendered());
		if (driver !== undefined) this.#loadedPorts = boundPorts(await this.files.readRendered());
		await driver?.announceSuccessor();
		const error = await process.rendered(changed);
		if (!this.#config.namesOnly) driver?.started();
		this.#markLoaded();
		return error;
	}

	async #reload(driver: RouteDriver): Promise<void> {
		const mayWait = this.#file !== "due";
		const snapshot = this.#desired?.snapshot;
		this.#file = "loading";

		const isChecked = !mayWait && this.#reloadError === undefined;
		if (!isChecked && !(await this.#attempt(() => this.#check()))) return;

		const isOutdated = mayWait && ((await driver.heldRequestsEnded()) || this.#desired?.snapshot !== snapshot);
		if (isOutdated && this.#desired !== undefined) {
			// Render again, because the file lists the servers from before the wait, and other containers may have their
			// addresses by now.
			this.#file = "due";
			this.#isRenderingFresh = this.publisher.repeat();
			this.apply(this.#desired, false);
		} else if (await this.#attempt(() => this.#load(driver))) this.#markLoaded();
	}

	/**
	 * Checks the file in a separate process, because a failed reload is harmful. It counts toward mworker-max-reloads,
	 * and HAProxy 3.2 then replaces its listeners on the next reload, which resets waiting connections. Error:
	 * `HAPROXY_REFUSED`.
	 */
	async #check(): Promise<void> {
		const text = await this.files.readRendered();
		if ((await this.#dependencies.checkFile(text)) !== undefined) throw configRejectedError();
	}

	/** Errors: `HAPROXY_REFUSED`, and those of the driver. */
	async #load(driver: RouteDriver): Promise<void> {
		const ports = boundPorts(await this.files.readRendered());
		const portProblem = await newPortProblem(ports, this.#loadedPorts, driver, this.#dependencies);
		if (portProblem !== undefined) throw new DiscoError("HAPROXY_REFUSED", portProblem);

		await driver.reload();
		this.#loadedPorts = ports;
	}

	/** Returns whether the work succeeded. If not, the previous process keeps running, and the reconcile loop retries. */
	async #attempt(work: () => Promise<void>): Promise<boolean> {
		try {
			await this.publisher.fileWork.run(work);
			return true;
		} catch (error) {
			const message = errorMessage(error);
			if (message !== this.#reloadError) this.#dependencies.log.error(message);
			this.#reloadError = message;
			this.#file = "refused";
			return false;
		}
	}

	#markLoaded(): void {
		this.#file = "loaded";
		this.#reloadError = undefined;
		this.#dependencies.onLoaded(this.#config.file);
	}

	get reloadError(): string | undefined {
		return this.#reloadError;
	}

	get partialFailures(): readonly PartialFailure[] {
		return this.#partialCheck.failures;
	}

	/** The problem that keeps the proxy from serving any route. */
	get outage(): ToolProblem | undefined {
		const haproxy = this.driver?.status();
		if (this.#file === "unstarted" || (haproxy !== undefined && haproxy.process === undefined))
			return { Code: "balancer-down", Text: `${builtIns[this.#config.kind].title} has not started yet` };

		if (!this.driver?.isSilent) return undefined;
		return { Code: "balancer-down", Text: `HAProxy is not responding: ${haproxy?.error}` };
	}

	async close(): Promise<void> {
		await this.driver?.close();
		await this.publisher.close();
	}
}
