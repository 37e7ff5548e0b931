/** The record of which machines have a service's current version (docs/internals/deploy.md#missed-deployments). */
import { toFields, toStrings } from "../../lib/json/record-fields.ts";

/** One version of a service's image. */
export interface ImageVersion {
	/** When its first container was created, in milliseconds since the Unix epoch; 0 if it was already running. */
	readonly SinceMs: number;
	/** Its short IDs. There can be several, because each machine may build it, or have another architecture. */
	readonly Images: readonly string[];
}

export interface Coverage extends ImageVersion {
	/** The machines that a deployment has given this version. */
	readonly Nodes: readonly string[];
	/** The images that this version has replaced on the machines that got it first. */
	readonly Replaced: readonly string[];
	/** The versions that ran before, most recent first. */
	readonly Earlier: readonly ImageVersion[];
	/** When the first container with the current settings was created; 0 if no change of settings is known. */
	readonly SettingsSinceMs: number;
	/**
	 * The short hashes of the settings that the machines which began this version have, and had before. A machine with
	 * another hash has settings of its own.
	 */
	readonly Settings: readonly string[];
	readonly IsRollback: boolean;
	/** The options that only `disco deploy` has, such as `-build`. */
	readonly DeployOptions: readonly string[];
}

/** The coverage of a project, by service. */
export type ProjectCoverage = Readonly<Record<string, Coverage>>;

export function shortImageId(id: string): string {
	return id.replace(/^sha256:/, "").slice(0, 12);
}

/** Returns the beginning of Compose's hash of a container's settings. The whole hash would allow guessing secrets. */
export function shortSettingsHash(labels: Readonly<Record<string, string | undefined>>): string {
	return (labels["com.docker.compose.config-hash"] ?? "").slice(0, 4);
}

/** Returns whether a container on `node` still has an image or settings from before the current version. */
export function isLeftBehind(
	coverage: Coverage,
	node: string,
	{ Image, CreatedMs }: { readonly Image: string; readonly CreatedMs: number },
): boolean {
	if (coverage.Nodes.includes(node)) return false;
	if (CreatedMs < coverage.SettingsSinceMs) return true;
	if (coverage.Images.includes(Image)) return false;

	// A newer container with an unknown image was probably updated with plain Compose.
	return CreatedMs < coverage.SinceMs || coverage.Earlier.some(({ Images }) => Images.includes(Image));
}

/** Parses a stored record. Invalid fields, which another program may have written, become empty. */
export function parseCoverage(value: unknown): ProjectCoverage {
	const services = Object.entries(toFields(value)).map(([service, each]) => {
		const fields = toFields(each);
		const { Nodes, Replaced, Earlier, SettingsSinceMs, Settings, IsRollback, DeployOptions } = fields;
		const coverage: Coverage = {
			...parseVersion(fields),
			Nodes: toStrings(Nodes),
			Replaced: toStrings(Replaced),
			Earlier: Array.isArray(Earlier) ? Earlier.map(parseVersion) : [],
			SettingsSinceMs: toTimeMs(SettingsSinceMs),
			Settings: toStrings(Settings),
			IsRollback: IsRollback === true,
			DeployOptions: toStrings(DeployOptions),
		};
		return [service, coverage] as const;
	});
	return Object.fromEntries(services.filter(([, { Nodes }]) => Nodes.length > 0));
}

function parseVersion(value: unknown): ImageVersion {
	const { SinceMs, Images } = toFields(value);
	return { SinceMs: toTimeMs(SinceMs), Images: toStrings(Images) };
}

function toTimeMs(value: unknown): number {
	return typeof value === "number" ? value : 0;
}
