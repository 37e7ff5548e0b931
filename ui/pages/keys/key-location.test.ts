import { expect, it } from "vitest";
import { baseName, foldersAbove, parentFolder } from "../../api/key-names.ts";
import { needsParameter, parseKeyLocation } from "./key-location.ts";

it.each([
	["", "", "", false],
	["app/", "", "app/", false],
	["app/web.json", "", "app/web.json", false],
	["app/web.json/edit", "", "app/web.json", false],
	["edit", "", "edit", false],
	["create", "", "", true],
	["app/billing/create", "", "app/billing/", true],
	["", "a//b", "a//b", false],
	["", "..", "..", false],
	["", "app/edit", "app/edit", false],
])("/kv/%s?key=%s is %j", (path, parameter, name, isNew) => {
	expect(parseKeyLocation(path.split("/"), parameter)).toEqual({ name, isNew });
});

it.each(["a//b", "/a", "a/../b", ".", "app/edit", "create"])("%s needs a parameter", (name) => {
	expect(needsParameter(name)).toBe(true);
});

it.each(["a b?#%", "a/b/", "...", "credit", "a/.b"])("%s fits into a path", (name) => {
	expect(needsParameter(name)).toBe(false);
});

it("returns the folders in a key's name", () => {
	expect(["a", "a/", "a/b", "a/b/"].map(parentFolder)).toEqual(["", "", "a/", "a/"]);
	expect(["a", "a/", "a/b", "a/b/", "a//b"].map(baseName)).toEqual(["a", "a/", "b", "b/", "b"]);
	expect(foldersAbove("a/b/c")).toEqual(["a/", "a/b/"]);
	expect(foldersAbove("a//b")).toEqual(["a/", "a//"]);
});
