import type { RunLink } from '../../console/api/lab-replay.ts';
import type { SimulatedLab } from '../simulated/simulated-lab.ts';

declare const location: { readonly hash: string; readonly href: string };
declare const history: { readonly state: unknown; replaceState(state: unknown, title: '', url: URL): void };

/** Marks a history entry whose lesson the lab has written. Going back to it must not start that lesson again. */
const OWN_ENTRY = 'lab';

/** Undefined on the console's other pages. */
function labQuery(): URLSearchParams | undefined {
  const match = /^(?:#\/(?:lab)?(?:\?(.*))?)?$/.exec(location.hash);
  return match === null ? undefined : new URLSearchParams(match[1]);
}

function write(query: URLSearchParams): void {
  const url = new URL(location.href);
  url.hash = query.size === 0 ? '/lab' : `/lab?${query}`;
  history.replaceState(OWN_ENTRY, '', url);
}

/** Removes the run from the URL, where the reader's next action would make it outdated. */
export function takeLink(): RunLink {
  const query = labQuery();
  if (query === undefined || !(query.has('lesson') || query.has('run'))) return {};
  const link = { lesson: query.get('lesson') ?? undefined, run: query.get('run') ?? undefined };
  query.delete('run');
  write(query);
  return link;
}

/** Opens a link that was pasted into the tab, and otherwise keeps the running lesson in the URL. */
export function syncFragment({ runs, replay }: SimulatedLab): void {
  const { lesson } = runs.current.deps.start;
  const link = history.state === OWN_ENTRY ? {} : takeLink();
  if (link.run !== undefined || (link.lesson ?? lesson) !== lesson) void replay.open(link);
  const query = labQuery();
  if (runs.isChanging || query === undefined || query.get('lesson') === lesson) return;
  if (lesson === null) query.delete('lesson');
  else query.set('lesson', lesson);
  write(query);
}
