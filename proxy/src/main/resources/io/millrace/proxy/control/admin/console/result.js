// What the response to a change has to add: its outcome, its warnings, and the nodes on which it is not in effect.

import {FormDialog} from './dialog.js';
import {el, say} from './dom.js';
import {inLocalTime, sentence} from './words.js';

const UNCONFIRMED = {
  timeout: 'has not confirmed the change yet',
  unreachable: 'is unreachable, and gets the change when it returns',
  'too-old': 'runs an older release, and gets the change when it is upgraded',
};

function warningsOf({warnings = [], missing = [], thisNodeOnly, delivery = {}}) {
  const {unconfirmed = [], notStored = [], storeProblem} = delivery;
  return [
    ...warnings,
    ...thisNodeOnly || delivery.thisNodeOnly ? ['it applies to this node only, not to the rest of the cluster'] : [],
    ...missing.map(({node, reason}) => `not confirmed on node ${node}: ${reason}`),
    ...unconfirmed.map(({node, reason}) => `node ${node} ${UNCONFIRMED[reason] ?? `has not confirmed the change: ${reason}`}`),
    ...storeProblem ? [`this node could not store the change: ${storeProblem}`] : [],
    ...notStored.map(({node, problem}) => `node ${node} could not store the change: ${problem}`),
  ];
}

export class ResultDialog extends FormDialog {
  constructor(parent) {
    const warnings = el('p', {class: 'error'});
    super(parent, warnings);
    this.warnings = warnings;
    this.cancel.hidden = true;
  }

  /** Opens only if there is something to read. */
  show(response, outcome = '') {
    const warnings = warningsOf(response).map(sentence);
    if (outcome || warnings.length > 0) {
      say(this.warnings, inLocalTime(warnings.join('\n')));
      this.open(`The change is in effect${warnings.length > 0 ? ', with a warning' : ''}`, outcome, 'Close');
    }
  }

  submit() {}
}
