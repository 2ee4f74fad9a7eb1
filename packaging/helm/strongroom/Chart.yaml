apiVersion: v2
name: strongroom
description: A cluster of Strongroom, a distributed secrets server
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.27.0-0"
keywords: [secrets, vault]
