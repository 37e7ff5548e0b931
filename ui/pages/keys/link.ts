import { linkTo } from "../../router.ts";
import { needsParameter } from "./key-location.ts";

/** Returns the URL of a key or folder. */
export function linkToKey(name: string): string {
	return needsParameter(name) ? `${linkTo("kv", "")}?key=${encodeURIComponent(name)}` : linkTo("kv", name.split("/"));
}
