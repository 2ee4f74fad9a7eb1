# The frozen releases have throw-away keys and tokens.
paths-ignore:
  - "test/releases/**"
