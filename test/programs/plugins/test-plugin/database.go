// A database whose users are files in the folder of the setting "directory". Each file holds its user's password.
// A statement "fault NAME" plays that fault before the change, and "late NAME" after it.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	dbplugin "github.com/hashicorp/vault/sdk/database/dbplugin/v5"
	"github.com/hashicorp/vault/sdk/helper/template"
	"github.com/hashicorp/vault/sdk/logical"
)

type database struct {
	directory string
	username  string
	password  string
	usernames template.StringTemplate
}

func (d *database) Initialize(_ context.Context, request dbplugin.InitializeRequest) (dbplugin.InitializeResponse, error) {
	setting := func(name string) string {
		value, _ := request.Config[name].(string)
		return value
	}
	response := dbplugin.InitializeResponse{Config: request.Config}
	d.directory, d.username, d.password = setting("directory"), setting("username"), setting("password")
	if d.directory == "" {
		return response, errors.New("the directory is missing")
	}
	if fault := setting("fault"); fault != "" {
		if err := playFault(fault, d.password); err != nil {
			return response, err
		}
	}
	var err error
	d.usernames, err = template.NewTemplate(template.Template(cmp.Or(setting("username_template"), "v-{{.RoleName}}-{{random 12}}")))
	if err == nil && request.VerifyConnection {
		err = d.connect()
	}
	return response, err
}

// NewUser ignores the template after the statement "rename", as plugins without templates do.
func (d *database) NewUser(_ context.Context, request dbplugin.NewUserRequest) (dbplugin.NewUserResponse, error) {
	username, err := d.usernames.Generate(request.UsernameConfig)
	if err != nil {
		return dbplugin.NewUserResponse{}, err
	}
	if slices.Contains(request.Statements.Commands, "rename") {
		username = "renamed-" + username
	}
	return dbplugin.NewUserResponse{Username: username}, d.run(request.Statements, request.Password, func() error {
		record("create " + username)
		return os.WriteFile(d.fileOf(username), []byte(request.Password), 0o644)
	})
}

func (d *database) UpdateUser(_ context.Context, request dbplugin.UpdateUserRequest) (dbplugin.UpdateUserResponse, error) {
	if _, err := os.Stat(d.fileOf(request.Username)); err != nil {
		return dbplugin.UpdateUserResponse{}, fmt.Errorf("the user %s does not exist", request.Username)
	}
	change := request.Password
	if change == nil {
		record("extend " + request.Username)
		return dbplugin.UpdateUserResponse{}, nil
	}
	return dbplugin.UpdateUserResponse{}, d.run(change.Statements, change.NewPassword, func() error {
		record("rotate " + request.Username)
		return os.WriteFile(d.fileOf(request.Username), []byte(change.NewPassword), 0o644)
	})
}

// DeleteUser fails for an absent user, as real plugins do with a custom statement.
func (d *database) DeleteUser(_ context.Context, request dbplugin.DeleteUserRequest) (dbplugin.DeleteUserResponse, error) {
	return dbplugin.DeleteUserResponse{}, d.run(request.Statements, d.password, func() error {
		record("drop " + request.Username)
		return os.Remove(d.fileOf(request.Username))
	})
}

func (d *database) Type() (string, error) { return "files", nil }

func (d *database) Close() error { return nil }

func (d *database) PluginVersion() logical.PluginVersion {
	return logical.PluginVersion{Version: *version}
}

func (d *database) connect() error {
	stored, err := os.ReadFile(d.fileOf(d.username))
	if err != nil || string(stored) != d.password {
		return fmt.Errorf("the user %s cannot log in with the password %s", d.username, d.password)
	}
	return nil
}

func (d *database) run(statements dbplugin.Statements, password string, change func() error) error {
	if err := d.connect(); err != nil {
		return err
	}
	if err := playStatements(statements, "fault ", password); err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	return playStatements(statements, "late ", password)
}

func playStatements(statements dbplugin.Statements, prefix, password string) error {
	for _, statement := range statements.Commands {
		if name, isFault := strings.CutPrefix(statement, prefix); isFault {
			return playFault(name, password)
		}
	}
	return nil
}

func (d *database) fileOf(username string) string {
	return filepath.Join(d.directory, filepath.Base(username))
}
