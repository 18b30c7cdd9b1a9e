// A Hubot script for scenarios.py.
export default (robot) => {
  const heard = [];
  robot.respond(/ping$/, (response) => response.reply(`pong for ${response.message.user.name}`));
  robot.hear(/^step (\d)$/, async (response) => {
    if (heard.push(response.match[1]) === 8) await response.send(`steps ${heard.join("")}`);
  });
  robot.hearReaction((response) => response.send(`saw ${response.message.reaction}`));
  return robot.messageRoom(process.env.ROOM, "ready");
};
