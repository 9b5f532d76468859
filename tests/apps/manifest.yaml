display_information:
  name: Deploy
features:
  app_home:
    home_tab_enabled: true
  slash_commands:
    - command: /deploy
  shortcuts:
    - name: Quote it
      type: message
      callback_id: quote
settings:
  socket_mode_enabled: true
