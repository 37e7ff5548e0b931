import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Announcement } from "../api/index.ts";

// Tells the agent that a tool has refused its configuration or a template. Otherwise only the tool's log would show it.

/** How long a tool that exits waits for the agent. */
const timeoutMs = 1_000;

/** Matches `FILE:LINE:`, also in the form that Go's template parser has. */
const placePattern = /(?:^|\s)([^\s:"]+):(?: parse: template: :)?(\d+):/;

/** Returns the `Configuration` of a tool's announcements. */
export function identifyConfiguration(paths: readonly string[]): string | undefined {
	return paths.length === 0 ? undefined : paths.map((path) => resolve(path)).join(", ");
}

/** Returns the kind of an error and its place. The rest of its message may quote a secret. */
export function describeCause(error: unknown): string {
	const [, file = "", line] = placePattern.exec(errorMessage(error)) ?? [];
	return `${errorCode(error) ?? "an error"}${existsSync(file) ? ` at ${file}:${line}` : ""}`;
}

/** Returns the problem of a tool that keeps running with what it had before a reload. */
export function describeRefusedReload(error: unknown): string {
	return `it has refused to reload (${describeCause(error)}), so the edit has no effect, and its next start would fail; correct the configuration or template, and reload again`;
}

/** The part of the agent's client that is needed here. */
interface Client {
	readonly consumers: { announce(announcement: Announcement, options: { readonly timeoutMs: number }): Promise<void> };
	close(): void;
}

interface RefusedStart {
	readonly name: string;
	/** Says what was refused. It must not contain secrets. */
	readonly cause: string;
	readonly configPaths: readonly string[];
	readonly destinations: readonly string[];
}

/**
 * Leaves a warning in the status, which lasts until a tool runs with the same configuration or destination. A first
 * attempt leaves none, because its correction may use other paths: somebody sees it in a terminal, or its files do not
 * exist. Never fails.
 */
export async function announceRefusedStart(
	start: RefusedStart,
	openClient: () => Client | Promise<Client>,
): Promise<void> {
	const destinations = start.destinations.filter((path) => existsSync(path));
	const hasConfigFiles = start.configPaths.length > 0 && start.configPaths.every((path) => existsSync(path));
	if (process.stderr.isTTY || (destinations.length === 0 && !hasConfigFiles)) return;

	const configuration = identifyConfiguration(start.configPaths);
	const blank = { Name: "", WaitsFor: [], Uses: [], ChangedAt: "", Cause: "", Error: "", Diff: "" };
	let client: Client | undefined;
	try {
		client = await openClient();
		await client.consumers.announce(
			{
				Name: start.name,
				ID: String(process.pid),
				Host: hostname(),
				Version: "",
				// Without a start time, the status does not take the tool for one that is still starting.
				StartedAt: "",
				Ready: false,
				Summary: `it has exited (${start.cause}), so it no longer follows changes; correct the configuration or template, and start it again`,
				Files: destinations.map((Destination) => ({ ...blank, Destination, State: "failed" })),
				...(configuration && { Configuration: configuration }),
				HasExited: true,
			},
			{ timeoutMs },
		);
	} catch {
		// The tool has printed why it exits. That the agent is down, or is Consul, would only distract from that.
	} finally {
		client?.close();
	}
}
