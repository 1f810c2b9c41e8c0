import { RUN_LIMITS } from '../../../../api/lab-replay.ts';
import { texts } from '../../../common/language.ts';
import { count } from '../../../ui/format.ts';

const { minutes } = RUN_LIMITS;
const actions = count(RUN_LIMITS.actions);
const characters = count(RUN_LIMITS.linkCharacters);
const partitions = count(RUN_LIMITS.partitions);
const megabytes = RUN_LIMITS.inputBytes / 1e6;

export const t = texts({
  share: ['Share', '分享'],
  link: ['Link to this run', '本次运行的链接'],
  linkHint: [
    'The link replays everything since the last reset or lesson start, and contains all that you have typed since then.',
    '此链接会重放上次重置或开始课程以来的全部操作，并包含此后你输入的所有内容。',
  ],
  fileHint: [
    'On another computer, open a copy of this file, and add the part from # on to its address.',
    '在其他电脑上，请打开此文件的副本，并把从 # 开始的部分加到它的地址后面。',
  ],
  copy: ['Copy', '复制'],
  notCopied: [
    'The browser does not let this page copy. Select the link, and copy it yourself.',
    '浏览器不允许此页面复制。请选中链接后手动复制。',
  ],
  replaying: ['Replaying the run…', '正在重放…'],
  stop: ['Stop here', '停在这里'],
  close: ['Close', '关闭'],
  startLesson: [(title: string) => `Start its lesson: ${title}`, (title: string) => `开始对应课程：${title}`],
  earlier: [
    'This is an earlier moment. Continuing from it discards what happened later.',
    '这是较早的时刻。从这里继续会丢弃之后发生的一切。',
  ],
  continue: ['Continue from here', '从这里继续'],
  replayed: ['The run was replayed, and the time is paused.', '重放完成，时间已暂停。'],
  stopped: ['The replay was stopped before its end.', '重放在结束前已停止。'],
  diverged: [
    'The replay has diverged: the servers did not do the same as in the original run, so this state may differ.',
    '重放出现偏差：服务器的行为与原来的运行不同，当前状态可能不一致。',
  ],
  damaged: [
    'This link is incomplete or damaged. Copy the whole link again.',
    '此链接不完整或已损坏。请重新复制完整的链接。',
  ],
  otherBuild: [
    'This link is from another build of the lab. Only the file that made it can replay it.',
    '此链接来自实验室的另一个版本，只有生成它的文件才能重放。',
  ],
  unknownLesson: ["This lab does not have the link's lesson.", '此实验室没有链接中的课程。'],
  tooLarge: [
    `This run is too large to replay. The limits are ${actions} actions, ${megabytes} MB of input and a link of ${characters} characters. A reset begins a new run.`,
    `本次运行过大，无法重放。上限为 ${actions} 个操作、${megabytes} MB 输入，链接最长 ${characters} 个字符。重置后会开始新的运行。`,
  ],
  tooLong: [
    `This run is too long to replay. The limit is ${minutes} minutes of simulated time. A reset begins a new run.`,
    `本次运行过长，无法重放。上限为 ${minutes} 分钟模拟时间。重置后会开始新的运行。`,
  ],
  tooManyPartitions: [
    `A link cannot replay a run that creates more than ${partitions} partitions in total. A reset begins a new run.`,
    `链接无法重放累计创建超过 ${partitions} 个分区的运行。重置后会开始新的运行。`,
  ],
  unsupportedPattern: [
    'A link cannot replay this run, because a pattern in the terminal has lookaround or backreferences, or is very long. A reset begins a new run.',
    '链接无法重放本次运行，因为终端中的某个正则表达式含有环视或反向引用，或者过长。重置后会开始新的运行。',
  ],
  overBudget: [
    `The link's run was stopped, because it created more than ${partitions} partitions in total. The lab was reset.`,
    `链接中的运行累计创建了超过 ${partitions} 个分区，因此已停止。实验室已重置。`,
  ],
});
