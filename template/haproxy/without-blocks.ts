import type { Dependency } from "../dependencies/index.ts";
import type { ConfigFiles } from "./config-file.ts";
import { FileDriver, type FileDriverDependencies } from "./file-driver.ts";
import { type Haproxy, linesDependency, parseServersText, serversId, validateDeclaration } from "./haproxy.ts";

interface Dependencies extends FileDriverDependencies {
	/** Whether `-exec` is set. It is the reload of every template that has no command of its own. */
	readonly hasExec: boolean;
	/** Compares the files without a driver. Only the balancer has such files with server lines. */
	readonly otherFiles: ConfigFiles | undefined;
}

/**
 * Lets templates call `haproxyServers` if the configuration has no `haproxy` block. Each destination gets a driver when
 * its template first calls the function, so other templates are not affected.
 */
export function createHaproxyWithoutBlocks(deps: Dependencies): Haproxy {
	const byDestination = new Map<string, FileDriver>();
	/** The drivers whose reload is `-exec`. */
	const reloadedByExec = new Set<FileDriver>();
	const reasonsById = new Map<string, () => string | undefined>();

	function dependency(text: string, destination: string): Dependency {
		const { backend, service = backend } = parseServersText(text);
		validateDeclaration(backend, service);

		const file = byDestination.get(destination) ?? new FileDriver(destination, deps);
		byDestination.set(destination, file);

		// Each file has its own lines. The first one has the plain ID, which `record` and `test` use.
		const [firstDestination] = byDestination.keys();
		const id = destination === firstDestination ? serversId(text) : `${serversId(text)} for ${destination}`;

		return linesDependency(id, file.driver, backend, async (signal) => {
			const reason = () => file.driver.waitsFor(backend);
			reasonsById.set(id, reason);
			signal.addEventListener("abort", () => reasonsById.get(id) === reason && reasonsById.delete(id), { once: true });
			await file.declare(backend, service, signal);
		});
	}

	const activeDriver = (destination: string) => {
		const file = byDestination.get(destination);
		return file?.isPlain === false ? file : undefined;
	};

	return {
		start() {},
		dependency,
		waitsFor: (id) => reasonsById.get(id)?.(),

		files: {
			async compare(destination, text, hasCommand) {
				const file = activeDriver(destination);
				if (file === undefined) return (await deps.otherFiles?.compare(destination, text, hasCommand)) ?? "foreign";

				if (deps.hasExec && !hasCommand && !reloadedByExec.has(file)) {
					reloadedByExec.add(file);
					file.expectReload();
				}
				return file.needsReload(text) ? "other" : "same";
			},

			async loaded(destinations, wasRolledBack = false) {
				await deps.otherFiles?.loaded(destinations, wasRolledBack);
				for (const file of destinations.flatMap((destination) => activeDriver(destination) ?? [])) {
					if (wasRolledBack || !reloadedByExec.has(file)) file.reloaded(wasRolledBack);
				}
			},
		},

		notifyReloaded() {},
		notifyExecSucceeded() {
			for (const file of reloadedByExec) file.reloaded(/* wasRolledBack */ false);
		},

		// A problem with the Runtime API leads to a reload, and the template reports if that fails.
		isApplied: () => true,
		settled: async () => {},
		status() {
			const active = [...byDestination.values()].filter(({ isPlain }) => !isPlain);
			return active.length === 0 && deps.otherFiles === undefined
				? undefined
				: active.map(({ driver }) => driver.status());
		},

		async close() {
			await Promise.all([...byDestination.values()].map((file) => file.close()));
		},
	};
}
