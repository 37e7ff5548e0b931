import { readFileSync } from "node:fs";
import { join } from "node:path";
import { allOptions } from "../../balancer/options/list.ts";
import type { builtIns } from "../../balancer/proxy/built-in.ts";
import { scratchDir } from "../support/scratch.ts";
import { renderGolden } from "./golden-render.ts";

export const dir = join(import.meta.dirname, "golden");
export const inputOf = (name: string) =>
	(readFileSync(join(dir, name), "utf8").split("\n\n")[0] ?? "").trim().split("\n");
export const labelled = allOptions.filter(({ label }) => label !== undefined);
export const fileOf = (key: string) => `${key.replaceAll(/[A-Z]/g, "-$&").toLowerCase()}.txt`;
export type Kind = keyof typeof builtIns;

export const rendered = (lines: readonly string[], kind: Kind) => renderGolden(lines, kind, scratchDir().path());

/** Returns the proxies that support these flags. */
export function kindsFor(lines: readonly string[]): readonly Kind[] {
	return lines.some((line) => line === "-by-name" || line === "-http3") ? ["haproxy"] : ["haproxy", "nginx"];
}
