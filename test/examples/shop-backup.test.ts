import { it } from "vitest";
import { section } from "../docker/guide.ts";
import { expectScript, readBlocks } from "../documents/pages.ts";

// Runs the backup of docs/start/operate.md with the real age, and with stand-ins for Docker and SSH that can fail at
// any step. test/docker/deploy-guide.test.ts restores a real cluster.

const files = {
	"bin/docker": `#!/bin/sh
case $* in
*"snapshot save"*) ;;
*tar*) tar -c -C ~/volume backup.snap ;;
*pg_dump*) seq -f 'row %g' 20000 ;;
esac
case $* in *"\${FAILS:-nothing}"*) exit 1 ;; esac
`,
	"bin/ssh": `#!/bin/sh
if [ "$1" = spare ]; then cd ~/spare; else cd; fi
sh -c "$2" || exit
case $2 in *"\${FAILS:-nothing}"*) exit 255 ;; esac
`,
};

const backUp = `
mkdir spare volume
echo snapshot >volume/backup.snap
cp -r "${process.cwd()}/examples/shop" shop
echo DB_PASSWORD=correct-horse >shop/.env
${section("operate", "Back up", { "age-keygen -y": "mv ~/backup-private.key ~/spare/" })}
`;
const [decrypt = ""] = readBlocks("docs/start/operate.md", "bash", "Restore on another machine");
const follow = (script: string) => expectScript(backUp + script, { files });

it("the guide decrypts a backup that was made with only the public key", () =>
	follow(`
test -z "$(grep -rlE 'correct-horse|row 1|snapshot' spare/backups)"
HOME=~/spare
${decrypt}
grep -x snapshot disco-backup/backup.snap
grep -x DB_PASSWORD=correct-horse shop/.env
grep -x 'row 20000' decrypted/database.sql
`));

it("the guide unpacks nothing if a file was cut short", () =>
	follow(`
HOME=~/spare
truncate -s -100 ~/backups/latest/database.sql.age
${decrypt}
test -z "$(find disco-backup shop -mindepth 1)"
`));

it("sends nothing without age or a valid public key", () =>
	follow(`
rm -r spare/backups
refuses() { if "\${@:2}" shop/backup.sh spare 2>error.log; then exit 1; fi; grep "$1" error.log; test ! -e spare/backups; }

mkdir few
ln -s $(command -v bash date dirname docker ssh) few
refuses 'age is not installed' env PATH=$PWD/few

cp spare/backup-private.key backup-public.key
refuses 'cannot encrypt with'
if grep AGE-SECRET-KEY error.log; then exit 1; fi
true >backup-public.key
refuses 'cannot encrypt with'
rm backup-public.key
refuses 'cannot encrypt with'
`));

it.each(["snapshot save", "identity.json", "pg_dump", "project.tar"])(
	"a failure at %s leaves only a partial backup, and keeps the latest one",
	(step) =>
		follow(`
mv spare/backups/$(readlink spare/backups/latest) spare/backups/previous
ln -sfn previous spare/backups/latest

if FAILS='${step}' shop/backup.sh spare; then exit 1; fi
test "$(ls spare/backups | sed 's/^[0-9TZ]*//' | xargs)" = '.partial latest previous'
test $(readlink spare/backups/latest) = previous
`),
);
