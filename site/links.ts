// Decides where the links of the Markdown lead on the site, which contains only the pages of docs/.
import { statSync } from "node:fs";
import { dirname, join, relative } from "node:path";

export interface Repository {
	readonly url: string;
	/** The tag or branch that the site describes. */
	readonly ref: string;
}

export interface Source {
	/** The directory of the clone. */
	readonly root: string;
	readonly repository: Repository | undefined;
}

/** Reads the repository from the variables of GitHub Actions. */
export function findRepository(env: NodeJS.ProcessEnv): Repository | undefined {
	const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name, GITHUB_REF_NAME: ref } = env;
	return server && name ? { url: `${server}/${name}`, ref: ref || "HEAD" } : undefined;
}

/**
 * Returns the target on the site for a link in the file `page`. Directories and all files other than the pages of docs/
 * are shown in the repository, and have no target if that is unknown. Throws if the link is dead.
 */
export function resolveLink(link: string, page: string, { root, repository }: Source): string | undefined {
	if (/^(?:[a-z]+:|#)/.test(link)) return link;

	const [file = ""] = link.split("#");
	const anchor = link.slice(file.length);
	const path = relative(root, join(dirname(page), decodeURI(file)));

	const found = statSync(join(root, path), { throwIfNoEntry: false });
	if (found === undefined) {
		throw new Error(`${relative(root, page)} links to ${link}, which does not exist; correct the link`);
	}

	if (path === "docs/README.md") return `/${anchor}`;
	if (path.startsWith("docs/") && path.endsWith(".md")) return link;
	if (repository === undefined) return undefined;

	return `${repository.url}/${found.isDirectory() ? "tree" : "blob"}/${repository.ref}/${encodeURI(path)}${anchor}`;
}
