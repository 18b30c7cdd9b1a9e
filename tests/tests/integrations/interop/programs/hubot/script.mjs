// A Hubot script for scenarios.py.
export default (robot) => {
  // A change of leader repeats events.
  const heard = new Set();
  robot.respond(/ping$/, (response) => response.reply(`pong for ${response.message.user.name}`));
  robot.hear(/^step (\d)$/, async (response) => {
    if (heard.add(response.match[1]).size === 8) await response.send(`steps ${[...heard].join("")}`);
  });
  return robot.messageRoom(process.env.ROOM, "ready");
};
