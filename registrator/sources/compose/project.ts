import { basename, dirname, resolve } from "node:path";
import { invalid } from "../../../lib/compose/errors.ts";
import { interpolate, type Lookup } from "../../../lib/compose/variables.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { unknownName } from "../../reconcile/types.ts";
import { lookupWithEnvFiles, withEnvironment } from "./environment.ts";
import { type ProjectFiles, type ProjectService, readDocuments, withPathInErrors } from "./files.ts";
import { type Fields, isMap, mergeService, toList } from "./merge.ts";
import { parseTaggedKey } from "./merge-tags.ts";

interface Project {
	readonly name: string;
	/** The services that `docker compose up` starts. */
	readonly services: readonly ProjectService[];
}

/** Maximum length of a chain of files that include each other, or of services that extend each other. */
const chainLengthMax = 50;
/** Maximum number of `include` entries in a project, because repeated includes can grow exponentially. */
const includesMax = 1_000;

/** Everything that is needed to resolve the services of a project. An included project gets its own context. */
interface FileContext {
	readonly files: ProjectFiles;
	/** Returns the values of the variables that the files refer to. */
	readonly lookup: Lookup;
	/** The variables of the root project. They also apply in the `env_file` files of included projects. */
	readonly projectLookup: Lookup;
	/** The directory that relative paths in the files are resolved against. */
	readonly dir: string;
	/**
	 * The chain of included files that led to this context, which is used to detect cycles. It is empty for the root
	 * project.
	 */
	readonly includeChain: readonly string[];
	/** Returns the YAML documents of a file. Each file is read only once per project. */
	readonly loadDocuments: (path: string) => Promise<readonly Fields[]>;
	/** Counters for the whole project. */
	readonly counts: { includes: number };
}

/**
 * Reads a Compose project. The first file determines the project directory, and later files override earlier ones.
 * Variables get their values from `environment` and from the `.env` file in that directory.
 *
 * Errors: `SOURCE_INVALID` or `SOURCE_UNREADABLE`, which name the file, if the project as a whole cannot be read. An
 * error in a single service becomes that service's `problem`.
 */
export async function readProject(
	paths: readonly string[],
	environment: Readonly<Record<string, string | undefined>>,
	files: ProjectFiles,
): Promise<Project> {
	const dir = dirname(resolve(paths[0] ?? ""));
	const variables = await lookupWithEnvFiles([resolve(dir, ".env")], (name) => environment[name], files);

	const documentCache = new Map<string, Promise<readonly Fields[]>>();
	const loadDocuments = (path: string) => {
		const documents = documentCache.get(path) ?? readDocuments(path, files);
		documentCache.set(path, documents);
		return documents;
	};

	const composeFiles = await loadFiles(paths, loadDocuments);
	const yamlDocuments = composeFiles.flatMap((file) => file.documents);
	const name = withPathInErrors(paths.join(", "), () => projectName(yamlDocuments, dir, variables));
	const lookup: Lookup = (variable) => (variable === "COMPOSE_PROJECT_NAME" ? name : variables(variable));

	const servicesByName = await collectServices(composeFiles, {
		files,
		lookup,
		projectLookup: lookup,
		dir,
		loadDocuments,
		includeChain: [],
		counts: { includes: 0 },
	});
	if (servicesByName.size === 0) throw invalid(`${paths.join(", ")} has no services`);

	const profiles = new Set((lookup("COMPOSE_PROFILES") ?? "").split(",").map((profile) => profile.trim()));
	const started = [...servicesByName.values()].filter((service) => isStarted(service.fields, profiles));
	return {
		name,
		services: await Promise.all(started.map((service) => withEnvironment(service, lookup, lookup, files))),
	};
}

interface ComposeFile {
	readonly path: string;
	readonly documents: readonly Fields[];
}

function loadFiles(
	paths: readonly string[],
	loadDocuments: FileContext["loadDocuments"],
): Promise<readonly ComposeFile[]> {
	return Promise.all(paths.map(async (path) => ({ path, documents: await loadDocuments(path) })));
}

/** Returns all services of several files; later files override earlier ones. */
async function collectServices(
	composeFiles: readonly ComposeFile[],
	context: FileContext,
): Promise<ReadonlyMap<string, ProjectService>> {
	const servicesByName = new Map<string, ProjectService>();
	for (const file of composeFiles) {
		const { path } = file;
		for (const document of file.documents) {
			const declared = await readDirectServices(path, document, context);
			const included = await readIncludedServices(path, document, context);
			addIncludedServices(declared, included, path);

			// A service with the tag `!reset` or `!override` discards its definition from earlier files.
			for (const { name, tag } of Object.keys(serviceMap(path, document)).map(parseTaggedKey)) {
				if (tag !== undefined) servicesByName.delete(name);
			}

			for (const [name, service] of declared) {
				servicesByName.set(name, mergeDefinitions(servicesByName.get(name), service));
			}
		}
	}
	return servicesByName;
}

/** Adds included services to those that the file at `path` declares. A service that is in both gets a problem. */
function addIncludedServices(
	declared: Map<string, ProjectService>,
	included: ReadonlyMap<string, ProjectService>,
	path: string,
): void {
	for (const [name, service] of included) {
		if (declared.has(name)) {
			const problem = invalid(`${path}: services: ${name}: an included file has a service with the same name`);
			declared.set(name, { ...service, problem });
		} else declared.set(name, service);
	}
}

/** Merges a service into its earlier definition. A problem in either definition makes the result invalid. */
function mergeDefinitions(earlier: ProjectService | undefined, service: ProjectService): ProjectService {
	const problem = earlier?.problem ?? service.problem;
	const fields = mergeService(earlier?.fields ?? {}, service.fields);
	return problem === undefined ? { ...service, fields } : { ...service, fields, problem };
}

/** Returns the services that a document defines itself, as opposed to those that it includes. */
async function readDirectServices(
	path: string,
	document: Fields,
	context: FileContext,
): Promise<Map<string, ProjectService>> {
	const services = serviceMap(path, document);
	const servicesByName = new Map<string, ProjectService>();
	for (const [key, declared] of Object.entries(services)) {
		const { name, tag } = parseTaggedKey(key);
		if (tag === "reset") continue;
		try {
			servicesByName.set(name, { path, name, fields: await resolveService(key, services, path, context, []) });
		} catch (error) {
			const problem = invalid(`${path}: services: ${name}: ${errorMessage(error)}`, error);
			servicesByName.set(name, { path, name, fields: salvageFields(declared, context.lookup), problem });
		}
	}
	return servicesByName;
}

/**
 * Salvages two fields of an invalid service: its container name, so that its registrations can be kept, and the
 * profiles that decide whether it is started.
 */
function salvageFields(declared: unknown, lookup: Lookup): Fields {
	if (!isMap(declared)) return {};
	const { container_name: container, profiles } = declared;
	const interpolateOr = (value: unknown, fallback: unknown) => {
		try {
			return interpolateDeep(value, lookup);
		} catch {
			return fallback;
		}
	};
	return { container_name: interpolateOr(container, unknownName), profiles: interpolateOr(profiles, []) };
}

function serviceMap(path: string, document: Fields): Fields {
	const services = document["services"] ?? {};
	if (!isMap(services)) throw invalid(`${path}: services must be a map`);
	return services;
}

/**
 * Returns a service with its variables expanded, merged with the service that it extends. `chain` lists the services
 * whose `extends` led here, to detect cycles.
 */
async function resolveService(
	name: string,
	services: Fields,
	path: string,
	context: FileContext,
	chain: readonly string[],
): Promise<Fields> {
	const declared = Object.hasOwn(services, name) ? services[name] : undefined;
	if (!isMap(declared))
		throw invalid(declared === undefined ? `extends: ${path} has no service "${name}"` : "must be a map");

	const link = `${path}: ${name}`;
	if (chain.includes(link) || chain.length >= chainLengthMax)
		throw invalid(`extends: ${[...chain, link].join(" extends ")}`);

	const { extends: extension, ...directFields } = interpolateDeep(declared, context.lookup) as Fields;
	const service = withAbsolutePaths(directFields, context.dir);
	if (extension === undefined || extension === null) return service;

	const reference = isMap(extension) ? extension : { service: extension };
	const { service: base, file } = reference;
	if (typeof base !== "string") throw invalid("extends: service must be the name of a service");

	const nextChain = [...chain, link];
	// Without `file`, the base service is in the same file.
	if (typeof file !== "string")
		return mergeService(await resolveService(base, services, path, context, nextChain), service);

	const basePath = resolve(context.dir, file);
	const documents = await context.loadDocuments(basePath);
	const baseServices = Object.assign({}, ...documents.map((document) => serviceMap(basePath, document))) as Fields;
	const nestedContext = { ...context, dir: dirname(basePath) };
	return mergeService(await resolveService(base, baseServices, basePath, nestedContext, nextChain), service);
}

/** Returns the services from `include`. Each entry is a separate project with its own directory and `.env` file. */
async function readIncludedServices(
	path: string,
	document: Fields,
	context: FileContext,
): Promise<ReadonlyMap<string, ProjectService>> {
	const servicesByName = new Map<string, ProjectService>();
	const { files, lookup, includeChain, loadDocuments, counts } = context;

	const includes = withPathInErrors(path, () => interpolateDeep(document["include"], lookup));
	for (const each of toList(includes)) {
		const entry: Fields = isMap(each) ? each : { path: each };
		const paths = toList(entry["path"]).map((part) => resolve(context.dir, String(part)));
		const [mainFile] = paths;
		if (mainFile === undefined) throw invalid(`${path}: include: path is missing`);
		if (includeChain.includes(mainFile) || includeChain.length >= chainLengthMax)
			throw invalid(`${path}: include: ${mainFile} includes itself`);
		if (++counts.includes > includesMax) throw invalid(`${path}: include: more than ${includesMax} files`);

		const { dir, envFiles } = resolveIncludePaths(entry, mainFile, context.dir);
		const nestedContext: FileContext = {
			...context,
			dir,
			lookup: await lookupWithEnvFiles(envFiles, lookup, files),
			includeChain: [...includeChain, mainFile],
		};

		const includedFiles = await loadFiles(paths, loadDocuments);
		for (const [name, service] of await collectServices(includedFiles, nestedContext)) {
			servicesByName.set(name, await withEnvironment(service, nestedContext.lookup, context.projectLookup, files));
		}
	}

	return servicesByName;
}

/** Returns the directory and the env files of an included project. By default, both are next to its first file. */
function resolveIncludePaths(entry: Fields, firstFile: string, parentDir: string): { dir: string; envFiles: string[] } {
	const directory = entry["project_directory"];
	const dir = typeof directory === "string" ? resolve(parentDir, directory) : dirname(firstFile);

	const listedEnvFiles = toList(entry["env_file"]).map((file) => resolve(parentDir, String(file)));
	return { dir, envFiles: listedEnvFiles.length === 0 ? [resolve(dir, ".env")] : listedEnvFiles };
}

/**
 * Expands the variables in all strings nested in `value`. A value that is shared through a YAML anchor is processed
 * only once.
 */
function interpolateDeep(value: unknown, lookup: Lookup, cache = new Map<unknown, unknown>()): unknown {
	if (typeof value === "string") return interpolate(value, lookup);
	if (typeof value !== "object" || value === null) return value;
	const known = cache.get(value);
	if (known !== undefined) return known;

	const result = Array.isArray(value)
		? value.map((element) => interpolateDeep(element, lookup, cache))
		: Object.fromEntries(Object.entries(value).map(([key, element]) => [key, interpolateDeep(element, lookup, cache)]));
	cache.set(value, result);
	return result;
}

/** Makes the `env_file` and `label_file` paths absolute, because services in other directories can extend this one. */
function withAbsolutePaths(service: Fields, dir: string): Fields {
	const toAbsolute = (entry: unknown) => {
		if (isMap(entry)) return { ...entry, path: resolve(dir, String(entry["path"])) };
		return resolve(dir, String(entry));
	};
	const pathFields = ["env_file", "label_file"].filter((name) => name in service);
	return { ...service, ...Object.fromEntries(pathFields.map((name) => [name, toList(service[name]).map(toAbsolute)])) };
}

/**
 * Returns whether `docker compose up` starts a container for the service. That is the case unless it is scaled to 0, or
 * it has profiles and none of them is active.
 */
function isStarted(fields: Fields, activeProfiles: ReadonlySet<string>): boolean {
	const { scale, deploy } = fields;
	const replicas = isMap(deploy) ? deploy["replicas"] : undefined;
	if (String(scale ?? replicas) === "0") return false;
	const profiles = toList(fields["profiles"]);
	return (
		profiles.length === 0 || activeProfiles.has("*") || profiles.some((profile) => activeProfiles.has(String(profile)))
	);
}

/** Returns the project's name: `COMPOSE_PROJECT_NAME`, else the name in the files, else the name of the directory. */
function projectName(documents: readonly Fields[], dir: string, lookup: Lookup): string {
	const normalize = (name: string) =>
		name
			.toLowerCase()
			.replace(/[^a-z0-9_-]/g, "")
			.replace(/^[_-]+/, "");

	const declaredName = documents.map((document) => document["name"]).findLast((name) => typeof name === "string");
	const candidates = [
		lookup("COMPOSE_PROJECT_NAME"),
		typeof declaredName === "string" ? interpolate(declaredName, lookup) : "",
		basename(dir),
	];
	return candidates.map((name) => normalize(name ?? "")).find((name) => name !== "") ?? "default";
}
