import * as v from 'valibot';
import type { Content } from '../cluster/records.ts';
import type { Routes } from './cluster-pool.ts';
import { asWritten, content, decodeContent, exactlyExpected } from './content.ts';
import { integer, route, within } from './route.ts';

const ZNODES = 'POST /clusters/:cluster/znodes';

const PATH = { path: v.string() };

export const ZNODE_ROUTES: Routes = {
  [`${ZNODES}/write`]: route(
    {
      summary: 'Set the data, and create the znode and its parents if they are missing',
      takes: { ...PATH, data: v.exactOptional(content) },
    },
    ({ cluster, bodyText }, { path, data = null }) =>
      cluster.znode(path).write(decodeContent(asWritten(data, bodyText.trim(), 'data')) as Content),
  ),
  [`${ZNODES}/read`]: route(
    {
      summary: 'Get the data as text and in base64',
      takes: PATH,
      gives: { data: v.nullable(v.string()), raw: v.nullable(v.string()) },
    },
    async ({ cluster }, { path }) => {
      const bytes = await cluster.znode(path).readBytes();
      return { data: bytes?.toString() ?? null, raw: bytes?.toString('base64') ?? null };
    },
  ),
  [`${ZNODES}/exists`]: route(
    { summary: 'Check whether the znode exists', takes: PATH, gives: { exists: v.boolean() } },
    async ({ cluster }, { path }) => ({ exists: await cluster.znode(path).exists() }),
  ),
  [`${ZNODES}/children`]: route(
    { summary: 'List the children', takes: PATH, gives: { children: v.array(v.string()) } },
    async ({ cluster }, { path }) => ({ children: await cluster.znode(path).children() }),
  ),
  [`${ZNODES}/delete`]: route(
    { summary: 'Delete the znode and its descendants, if it exists', takes: PATH },
    ({ cluster }, { path }) => cluster.znode(path).delete(),
  ),
  [`${ZNODES}/should-have`]: route(
    {
      summary: 'Wait until the znode has this data',
      takes: { ...PATH, expected: v.exactOptional(content), within },
    },
    ({ cluster, bodyText }, { path, expected, ...options }) =>
      cluster
        .znode(path)
        .shouldHave(decodeContent(exactlyExpected<typeof expected>(bodyText) ?? null) as Content, options),
  ),
  [`${ZNODES}/should-have-children`]: route(
    {
      summary: 'Wait until the znode has exactly these children, or this many',
      takes: { ...PATH, expected: v.union([integer, v.array(v.string())]), within },
    },
    ({ cluster }, { path, expected, ...options }) =>
      cluster.znode(path).shouldHaveChildren(expected, options),
  ),
  [`${ZNODES}/should-be-gone`]: route(
    { summary: 'Wait until the znode does not exist', takes: { ...PATH, within } },
    ({ cluster }, { path, ...options }) => cluster.znode(path).shouldBeGone(options),
  ),
};
