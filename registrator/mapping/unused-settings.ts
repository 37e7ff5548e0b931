import { groupBy } from "../../lib/collections/group-by.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { isRouteKey } from "../../protocol/routes/meta-keys.ts";
import { checkKeys, checkOptions } from "./checks.ts";
import type { ContainerMetadata, WrittenSetting } from "./metadata.ts";
import type { MisspeltSetting } from "./misspelt-settings.ts";
import type { Candidate, PortSelection } from "./select-ports.ts";

/**
 * Returns a warning for each setting that has no effect. Route keys are skipped, because the route code reports them.
 */
export function unusedSettings(
	metadata: ContainerMetadata,
	selection: PortSelection,
	misspelt: readonly MisspeltSetting[],
	{ explicit }: { readonly explicit: boolean },
): readonly string[] {
	// With -explicit, exposing a port is not enough to register it.
	const lacksName =
		explicit &&
		!metadata.written.some(({ key }) => key === "name" || key === "register") &&
		!selection.all.some(({ isRouted }) => isRouted);

	const misspeltKeys = new Set(misspelt.map(({ fullKey }) => fullKey));
	const [all, usable] = [findAffected(metadata, selection.all), findAffected(metadata, selection.usable)];

	const unused = metadata.written.flatMap((setting) => {
		if (setting.value === "" || isRouteKey(setting.key) || setting.key === "ignore") return [];
		if (misspeltKeys.has(setting.fullKey)) return [];

		const affected = usable.get(setting)?.map(({ candidate }) => candidate) ?? [];
		const missingName = lacksName ? `${metadata.spelling.prefix}${setting.ports}_NAME` : undefined;
		const problem =
			(affected.length === 0 ? findPortProblem(setting, all.has(setting), selection, missingName) : undefined) ??
			findCheckProblem(setting, affected);
		return problem === undefined ? [] : [`${setting.variable} ${problem}`];
	});

	return [
		...misspelt.map(({ name, suggestion }) => `${name} is not a setting; did you mean ${suggestion}?`),
		...unused,
	];
}

/** Returns the candidates to which each setting applies. */
function findAffected(metadata: ContainerMetadata, candidates: readonly Candidate[]) {
	const pairs = candidates.flatMap((candidate) =>
		metadata.settingsFor(candidate.port).map(({ setting }) => ({ setting, candidate })),
	);
	return groupBy(pairs, ({ setting }) => setting);
}

/** Returns why a setting for specific ports applies to no service, as text that follows the setting's name. */
function findPortProblem(
	{ ports, variable, key }: WrittenSetting,
	hasPort: boolean,
	{ all, usable }: PortSelection,
	missingName: string | undefined,
): string | undefined {
	if (ports === undefined) return undefined;

	if (hasPort) {
		// If no port is usable, the message about skipping the container already says this.
		if (usable.length === 0 || key !== "name") return undefined;
		return `is ignored, because port ${ports} is not published; publish it, or use -internal or -network`;
	}

	const publishedAtThatPort = all.find(
		({ port }) => port.binding?.hostPort === Number(ports) && port.innerPort !== Number(ports),
	);
	if (publishedAtThatPort === undefined) {
		if (missingName !== undefined) return `is ignored, because port ${ports} has no service; set ${missingName}`;
		return `is ignored, because the container has no such port; expose or publish ${ports}`;
	}

	const suggestion = variable.replace(`_${ports}_`, `_${publishedAtThatPort.port.innerPort}_`);
	return `is ignored, because ${ports} is the host's port; use the container's port instead: ${suggestion}`;
}

/** Returns why a check setting is unknown or has no effect, as text that follows the setting's name. */
function findCheckProblem({ key }: WrittenSetting, affected: readonly Candidate[]): string | undefined {
	if (!checkKeys.includes(key)) {
		const suggestion = nearest(key, checkKeys);
		if (suggestion !== undefined) return `is not a check setting; did you mean ${suggestion.toUpperCase()}?`;
		const isCheckKey = key.startsWith("check_");
		return isCheckKey ? "is not a check setting; see docs/reference/registrator.md#health-checks" : undefined;
	}

	const requiredKinds = checkOptions.get(key);
	if (requiredKinds === undefined || affected.length === 0) return undefined;

	const hasNeededCheck = ({ metadata, portRoutes }: Candidate) =>
		requiredKinds.some((kind) => metadata.values.has(kind) || Object.hasOwn(portRoutes?.check?.settings ?? {}, kind));
	if (affected.some(hasNeededCheck)) return undefined;
	return `is ignored, because it needs a check such as ${requiredKinds[0]?.toUpperCase()}`;
}
