/**
 * The format of a topic's list of throttled replicas while a job runs. The job's entries stand between two
 * markers, so that a later run can remove exactly those after a crash, and keep the user's. Brokers accept
 * only `partition:broker` pairs, so the markers use partition numbers that no topic has.
 */
const BEGIN = '2147483647:0';
const END = '2147483647:1';
/** Followed by the id of a broker whose rate the job has set. */
const RATE_PREFIX = '2147483646:';
/** Followed by the id of the job that has written the entries. */
const JOB_PREFIX = '2147483645:';

export interface ThrottleList {
  readonly userEntries: readonly string[];
  readonly jobEntries: readonly string[];
  /** The brokers whose rate the job has set. */
  readonly jobRates: readonly number[];
  /** Undefined if there are no job entries, or an earlier release has written them. */
  readonly jobId?: number | undefined;
}

export function parseThrottleList(text: string): ThrottleList {
  const entries = text
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '');
  const [begin, end] = [entries.indexOf(BEGIN), entries.indexOf(END)];
  const marked = begin >= 0 && end > begin ? entries.splice(begin, end - begin + 1).slice(1, -1) : [];
  const numbersAfter = (prefix: string): number[] =>
    marked.flatMap((entry) => (entry.startsWith(prefix) ? [Number(entry.slice(prefix.length))] : []));
  const [jobId] = numbersAfter(JOB_PREFIX);
  return {
    userEntries: entries,
    jobEntries: marked.filter((entry) => !entry.startsWith(RATE_PREFIX) && !entry.startsWith(JOB_PREFIX)),
    jobRates: numbersAfter(RATE_PREFIX),
    ...(jobId !== undefined && { jobId }),
  };
}

/** `*` already throttles every replica, and cannot be combined with other entries. */
export function coversAll({ userEntries }: ThrottleList): boolean {
  return userEntries.includes('*');
}

export function formatThrottleList(list: ThrottleList): string {
  const { userEntries, jobEntries, jobRates, jobId } = list;
  const owner = jobId === undefined || jobEntries.length === 0 ? [] : [JOB_PREFIX + jobId];
  const marked = [...owner, ...jobRates.map((id) => RATE_PREFIX + id), ...jobEntries].filter(
    (entry) => !userEntries.includes(entry),
  );
  const isUnmarked = marked.length === 0 || coversAll(list);
  return (isUnmarked ? userEntries : [...userEntries, BEGIN, ...marked, END]).join(',');
}
