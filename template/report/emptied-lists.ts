import { listsAllServices } from "../dependencies/index.ts";
import type { TemplateReport } from "../runner/index.ts";

/**
 * Returns why a file lists no server for a service, or undefined. `findForBackend` returns why all healthy instances of
 * a `haproxyServers` call are left out. It comes first, because that can change without a new rendering.
 */
export function findEmptiedList(
	reports: readonly Pick<TemplateReport, "dependencies" | "emptied">[],
	findForBackend: (id: string) => string | undefined,
): string | undefined {
	// A template that lists all services also meets those that were never meant for its proxy.
	const selective = reports.filter(({ dependencies }) => !dependencies.some(listsAllServices));
	const [first] = [
		...selective.flatMap(({ dependencies }) => dependencies.flatMap(({ id }) => findForBackend(id) ?? [])),
		...reports.flatMap(({ emptied = [] }) => emptied),
	];
	return first && `a file lists no server for the service ${first}`;
}
