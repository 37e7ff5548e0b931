import type { TemplateReport } from "../runner/index.ts";

/**
 * Returns why a file lists no server for a service that has healthy instances, or undefined. `findForBackend` returns
 * that reason for the dependency of a `haproxyServers` call.
 */
export function findEmptiedList(
	reports: readonly Pick<TemplateReport, "dependencies" | "emptied">[],
	findForBackend: (id: string) => string | undefined,
): string | undefined {
	// A template that lists all services also meets those that were never meant for its proxy.
	const selective = reports.filter(({ dependencies }) => !dependencies.some((id) => id.startsWith("catalog.services")));
	const [first] = selective.flatMap(({ dependencies, emptied = [] }) => [
		...emptied,
		...dependencies.flatMap((id) => findForBackend(id) ?? []),
	]);
	return first && `a file lists no server for the service ${first}`;
}
