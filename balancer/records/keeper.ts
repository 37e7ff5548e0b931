import { Resolver } from "node:dns/promises";
import type { Client } from "../../client/index.ts";
import { pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import { openProvider } from "../dns/providers.ts";
import { ProviderVariables } from "../dns/variables.ts";
import type { RouteTable } from "../routes/types.ts";
import type { RoutesConfig } from "../settings/index.ts";
import { AddressChoice } from "./address-choice.ts";
import { type CoordinatorView, RecordCoordinator } from "./coordinator.ts";
import { requiredNames } from "./names.ts";
import { ownAddresses } from "./own-addresses.ts";
import { type RecordGoal, RecordWriter, type WriterDependencies } from "./writer.ts";

const pollMs = 100;
const retryMs = 1_000;
/**
 * How long a planned stop waits for this machine to be removed from DNS. Docker allows 10 s for a stop, and HAProxy and
 * the agent need part of that time.
 */
const leaveMsMax = 4_000;
/** Listing a larger zone takes more requests, so the pause between rounds grows with the number of hosts. */
const pauseMsPerHost = 5;
/**
 * If requests to the DNS provider keep failing for this long, the holder releases the lock. The cause may be local to
 * its machine, in which case another balancer will succeed.
 */
const releaseLockAfterMs = 20_000;
/**
 * After releasing the lock, a balancer waits this long before it tries to acquire it again, so that another one can.
 */
const relockDelayMs = 2_000;
/** How long requests to the agent may fail, as they do during an election, before that is reported as a problem. */
const graceMs = 10_000;
const problemsMax = 10;

type Settings = NonNullable<RoutesConfig["dnsRecords"]>;

export interface KeeperDependencies extends Pick<WriterDependencies, "clock" | "random" | "log" | "signal"> {
	readonly client: Client;
	/** The addresses on which the balancer listens. */
	readonly bind: readonly string[];
	readonly isServing: () => boolean;
	/**
	 * Returns the route table, or undefined while it is not based on the live catalog, such as when saved routes are
	 * served.
	 */
	readonly table: () => RouteTable | undefined;
}

/**
 * Publishes this balancer's addresses to the other balancers. While it holds the cluster-wide lock, it also maintains
 * the DNS records of all routes (docs/recipes/dns-records.md).
 */
export class RecordKeeper {
	readonly #settings: Settings;
	readonly #deps: KeeperDependencies;
	readonly #coordinator: RecordCoordinator;
	readonly #newWriter: () => RecordWriter;
	readonly #choice = new AddressChoice();
	#writer: RecordWriter | undefined;
	#namesCache: { readonly table: RouteTable; readonly names: RecordGoal["names"] } | undefined;
	#ownAddresses: readonly string[] = [];
	#view: CoordinatorView | undefined;
	#isLeaving = false;
	#isWriting = false;
	/** The time since which this balancer has held the lock and failed to update records. */
	#failingSinceMs: number | undefined;
	#mayLockAtMs = 0;
	/** The current error of the coordination step (`read`), and of the update of the records (`write`). */
	readonly #errors = new Map<"read" | "write", { readonly text: string; readonly sinceMs: number }>();
	#problems: readonly ToolProblem[] = [];

	constructor(settings: Settings, deps: KeeperDependencies) {
		const { client, clock, signal } = deps;
		const variables = new ProviderVariables(process.env);
		const provider = openProvider(settings.provider, {
			clock,
			variables,
			resolver: new Resolver(),
			hostsFile: "/etc/hosts",
		});

		this.#settings = settings;
		this.#deps = deps;
		this.#coordinator = new RecordCoordinator(client, clock, signal);
		this.#newWriter = () =>
			new RecordWriter({ ...deps, provider, coordinator: this.#coordinator, domains: settings.domains });
	}

	get problems(): readonly ToolProblem[] {
		return this.#problems;
	}

	/**
	 * Runs until the signal is aborted. This machine's addresses then stay in DNS for 15 s, so a restarted balancer can
	 * offer them again without any record being changed.
	 */
	async run(): Promise<void> {
		const { clock, log, signal } = this.#deps;
		while (!signal.aborted) {
			await this.#attempt("read", () => this.#coordinate());
			if (!signal.aborted) this.#updateProblems();
			await pause(pollMs, clock, signal);
		}

		await this.#coordinator
			.close()
			.catch((error: unknown) =>
				log.warn(`failed to destroy the session for DNS records, so it will expire instead: ${errorMessage(error)}`),
			);
	}

	/**
	 * Removes this machine from DNS before a planned stop. Resolves when that is done, turns out to be impossible, or
	 * takes too long.
	 */
	async leave(): Promise<void> {
		const { clock, log, signal } = this.#deps;
		const untilMs = clock.monotonicMs() + leaveMsMax;
		this.#isLeaving = true;

		while (!signal.aborted && this.#isRemovalPending()) {
			if (clock.monotonicMs() >= untilMs)
				return log.warn("this machine is still in DNS; the other balancers will remove its records");
			await pause(pollMs, clock, signal);
		}
	}

	/**
	 * Returns whether DNS still lists this machine, and another machine is serving. Without another machine, the
	 * addresses are never removed, so there is nothing to wait for.
	 */
	#isRemovalPending(): boolean {
		if (this.#view === undefined) return false;

		const { offers, ledger } = this.#view;
		const isOwn = (address: string) => this.#ownAddresses.includes(address);
		return ledger.Written.some(isOwn) && !offers.serving.every(isOwn);
	}

	/**
	 * Publishes this balancer's addresses and reads the shared keys. Then acquires or releases the lock, or starts to
	 * update the records.
	 */
	async #coordinate(): Promise<void> {
		const { clock, bind, isServing } = this.#deps;
		const addressesToOffer = this.#settings.addresses ?? ownAddresses(bind);
		this.#ownAddresses = addressesToOffer;
		await this.#coordinator.offer(
			this.#isLeaving
				? { serving: [], leaving: addressesToOffer }
				: { serving: isServing() ? addressesToOffer : [], leaving: [] },
		);

		// If a write is in progress when the read begins, the view may contain the ledger from before that write. Such a
		// view is not acted on.
		const wasWriting = this.#isWriting;
		const view = await this.#coordinator.read();
		this.#view = view;

		const nowMs = clock.monotonicMs();
		const addresses = this.#choice.next(view.offers, view.ledger, nowMs);
		if (wasWriting) return;

		const table = this.#deps.table();
		const isFailing = view.lock === "ours" && this.#writer?.hasFailures;
		this.#failingSinceMs = isFailing ? (this.#failingSinceMs ?? nowMs) : undefined;
		const hasFailedTooLong = nowMs - (this.#failingSinceMs ?? nowMs) > releaseLockAfterMs;

		if (view.lock === "taken") {
			this.#writer = undefined;
			this.#errors.delete("write");
		} else if (view.lock === "free") {
			if (table !== undefined && nowMs >= this.#mayLockAtMs) await this.#coordinator.lock();
		} else if (table === undefined || hasFailedTooLong) {
			this.#mayLockAtMs = nowMs + relockDelayMs;
			await this.#coordinator.unlock();
		} else {
			// Do not await the write, because the session must still be renewed while the provider is slow.
			void this.#write({ names: this.#requiredNames(table), addresses, adoptions: view.adoptions }, view);
		}
	}

	async #write(goal: RecordGoal, { ledger }: CoordinatorView): Promise<void> {
		const { clock, signal } = this.#deps;
		this.#isWriting = true;
		await this.#attempt("write", async () => {
			this.#writer ??= this.#newWriter();
			const hadWork = await this.#writer.update(goal, ledger);
			if (hadWork) await pause(retryMs + ledger.Names.length * pauseMsPerHost, clock, signal);
		});
		this.#isWriting = false;
	}

	#requiredNames(table: RouteTable): RecordGoal["names"] {
		if (this.#namesCache?.table !== table) {
			const routes = Array.from(table.routes.values(), ({ address }) => address);
			this.#namesCache = { table, names: requiredNames(routes, this.#settings) };
		}
		return this.#namesCache.names;
	}

	/** Runs `work`. If it fails, remembers the error and pauses before the caller retries. */
	async #attempt(kind: "read" | "write", work: () => Promise<void>): Promise<void> {
		const { clock, signal } = this.#deps;
		try {
			await work();
			this.#errors.delete(kind);
		} catch (error) {
			this.#errors.set(kind, {
				text: errorMessage(error),
				sinceMs: this.#errors.get(kind)?.sinceMs ?? clock.monotonicMs(),
			});

			// Discard the view and the writer's cached results, because another balancer may change the records before this
			// one reaches the servers again.
			if (kind === "read") [this.#view, this.#writer] = [undefined, undefined];
			await pause(retryMs, clock, signal);
		}
	}

	#updateProblems(): void {
		const { clock, log } = this.#deps;

		const found: ToolProblem[] = [];
		const lastingError = [...this.#errors.values()].find(({ sinceMs }) => clock.monotonicMs() - sinceMs >= graceMs);
		if (lastingError !== undefined)
			found.push({
				Code: "dns-records-failed",
				Text: `failed to coordinate DNS records with the other balancers: ${lastingError.text}`,
			});

		if (this.#ownAddresses.length === 0 && this.#settings.addresses === undefined) {
			found.push({
				Code: "public-address-unknown",
				Text: "this machine is not in the DNS records, because it does not listen on a public address",
				Advice: 'set DISCO_PUBLIC_ADDRESS to the address at which visitors reach this machine, or to "none"',
			});
		}

		const problems = [...found, ...(this.#writer?.problems() ?? [])].slice(0, problemsMax);
		for (const { Text, Advice } of problems)
			if (!this.#problems.some((previous) => previous.Text === Text))
				log.warn(Advice === undefined ? Text : `${Text}; ${Advice}`);
		this.#problems = problems;
	}
}
