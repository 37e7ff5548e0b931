import inside from "../inside/inside.ctmpl";
import link from "../link/link.ctmpl";
import linkLua from "../link/link.lua";
import releaseGate from "../link/release-gate.lua";
import auth from "../options/auth.lua";
import forwardAuth from "../options/forward-auth.lua";
import h2c from "../options/h2c.lua";
import hold from "../options/hold.lua";
import { allOptions } from "../options/list.ts";
import passwords from "../passwords/passwords.lua";
import type { RoutesConfig } from "../settings/index.ts";
import accessLog from "./access-log.ctmpl";
import awaitEntry from "./await-entry.lua";
import bans from "./bans.ctmpl";
import names from "./by-name.ctmpl";
import errorPages from "./error-pages.ctmpl";
import haproxy from "./haproxy.ctmpl";
import headerCase from "./header-case.ctmpl";
import healthPath from "./health-path.ctmpl";
import nginx from "./nginx.ctmpl";
import proxyProtocol from "./proxy-protocol.ctmpl";
import requests from "./requests.ctmpl";
import successor from "./successor.ctmpl";
import unanswered from "./unanswered.lua";
import unsafeMethods from "./unsafe-methods.ctmpl";

interface ProxyPaths {
	readonly program: string;
	readonly file: string;
	readonly master: string;
}

/** Describes a proxy that `disco-template balancer` can run with a built-in template: HAProxy or nginx. */
export interface BuiltInProxy {
	/** Its name in messages. */
	readonly title: string;
	/** Name of the rendered file. */
	readonly file: string;
	readonly template: string;
	/** The contents of other files that the rendered file refers to, by file name. */
	readonly others: Readonly<Record<string, string>>;
	/** Returns the command that validates a configuration file. */
	readonly check: (program: string, file: string) => readonly string[];
	/**
	 * Returns the settings for disco-template's own configuration: additional keys for the `template` block, and the keys
	 * of the `exec` block that runs the proxy.
	 */
	blocks(paths: ProxyPaths): {
		readonly template: Readonly<Record<string, unknown>>;
		readonly exec: Readonly<Record<string, unknown>>;
	};
}

/**
 * Assembles the built-in template from the main template and the fragments of the options and features. The main
 * template has placeholder lines, such as `{{- template "haproxy backend" . }}`. Each is replaced with the contents of
 * all `define` blocks of that name in the fragments, so that the result is a single file.
 */
export function builtInTemplate({ kind, byName, namesOnly }: RoutesConfig): string {
	const fragments = [link, inside, ...allOptions.map(({ template = "" }) => template), byName ? names : ""];
	fragments.push(unsafeMethods, accessLog, errorPages, proxyProtocol);
	if (!namesOnly) fragments.push(successor, healthPath, requests, bans, headerCase);
	const definitions = fragments.flatMap((fragment) => fragment.split(/^\{\{- define /m));

	const fillPlaceholders = (text: string): string =>
		text.replace(/^\{\{- template ("(?:haproxy|nginx) [a-z ]+") \. \}\}\r?\n/gm, (_, placeholder: string) => {
			const matching = definitions.filter((definition) => definition.startsWith(placeholder));
			// Strip each definition's `define` and `end` lines. Its body may contain placeholders too.
			const bodies = matching.map((lines) => lines.slice(lines.indexOf("\n") + 1, lines.lastIndexOf("{{- end }}")));
			return fillPlaceholders(bodies.join(""));
		});

	return fillPlaceholders(builtIns[kind].template);
}

export function haproxyCommand({ program, file, master }: ProxyPaths): readonly string[] {
	return [program, "-W", "-db", "-S", `${master},mode,600`, "-f", file];
}

const checkNginx: BuiltInProxy["check"] = (program, file) => [program, "-e", "stderr", "-q", "-t", "-c", file];

export const builtIns: Readonly<Record<RoutesConfig["kind"], BuiltInProxy>> = {
	haproxy: {
		title: "HAProxy",
		file: "haproxy.cfg",
		template: haproxy,
		others: {
			"auth.lua": auth,
			"passwords.lua": passwords,
			"forward-auth.lua": forwardAuth,
			"await-entry.lua": awaitEntry,
			"h2c.lua": h2c,
			"hold.lua": hold,
			"link.lua": linkLua,
			"release-gate.lua": releaseGate,
			"unanswered.lua": unanswered,
			"undelivered.http": "HTTP/1.1 425 Too Early\r\ncontent-length: 0\r\n\r\n",
		},
		check: (program, file) => [program, "-c", "-f", file],
		blocks: (paths) => ({
			template: {},
			exec: {
				command: haproxyCommand(paths),
				kill_signal: "SIGUSR1",
				kill_timeout: "5s",
			},
		}),
	},
	nginx: {
		title: "nginx",
		file: "nginx.conf",
		template: nginx,
		others: {},
		check: checkNginx,
		blocks: ({ program, file }) => ({
			// nginx needs a reload for every change, so wait briefly to let changes that arrive together share one reload.
			template: { check: checkNginx(program, "{{.Src}}"), wait: "200ms:1s" },
			exec: {
				command: [program, "-e", "stderr", "-c", file],
				reload_signal: "SIGHUP",
				kill_signal: "SIGQUIT",
				kill_timeout: "5s",
			},
		}),
	},
};
