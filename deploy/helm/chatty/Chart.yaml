apiVersion: v2
name: chatty
description: Self-hosted chat that stays up
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.27.0-0"
