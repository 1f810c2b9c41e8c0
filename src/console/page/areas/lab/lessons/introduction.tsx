import { useEffect } from 'preact/hooks';
import { INTRODUCTION_STEPS, type IntroductionStep } from '../../../../api/lessons.ts';
import { INSTRUCTIONS } from './instructions.ts';
import { t } from './texts.ts';
import { withCode } from './with-code.tsx';

/** The parts of the picture that may lie outside a small screen. */
const SELECTORS: Readonly<Partial<Record<IntroductionStep, string>>> = {
  group: '.lab-groups',
  replicas: '.lab-producers',
  zookeeper: '.lab-ensemble',
};

/** The text of the current step alone. `introduction.css` hides the parts of the picture that come later. */
export function Introduction({ revealed }: { revealed: readonly IntroductionStep[] }) {
  const { look, steps } = INSTRUCTIONS.introduction;
  const step = revealed.at(-1);
  useEffect(() => {
    const selector = step && SELECTORS[step];
    if (selector) document.querySelector(selector)?.scrollIntoView({ block: 'nearest' });
  }, [step]);
  return (
    <p class="lesson-step" aria-live="polite">
      {step && <strong>{t.step(revealed.length, INTRODUCTION_STEPS.length)} </strong>}
      {withCode(steps.split('\n')[revealed.length - 1] ?? look)}
    </p>
  );
}
