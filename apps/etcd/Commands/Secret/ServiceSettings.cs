using Etcd.App.Commands.Check;
using Etcd.App.Commands.Service;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Secret;

/// <summary>The settings of the packaged service, each changed in the file from which the member gets it.</summary>
/// <remarks>A name is that of a flag, or of one of <see cref="ServiceVariables"/>.</remarks>
internal sealed class ServiceSettings
{
    private readonly MemberSettings _known;
    private readonly SettingsFile? _configFile;
    private readonly SettingsFile[] _environmentFiles;
    private readonly Dictionary<string, (string Value, SettingsFile File)> _changes = [];

    /// <exception cref="SettingsException">There is no such service, or a file cannot be read.</exception>
    public ServiceSettings()
    {
        _known = Service.ReadSettings(warn: static _ => { });
        _configFile = _known.FilePath is { } path ? new SettingsFile(path, isYaml: true) : null;
        _environmentFiles = [.. Service.Unit!.EnvironmentFiles.Except([_known.FilePath ?? ""])
            .Select(static each => new SettingsFile(each, isYaml: false, isOfUnit: true))];
    }

    public ServerLaunch Service { get; } = ServerLaunch.FromUnit(ServerLaunch.UsualUnit);

    /// <exception cref="BootException">The setting is in a place that this class does not write.</exception>
    public string? this[string name]
    {
        get => _changes.TryGetValue(name, out (string Value, SettingsFile) changed) ? changed.Value
            : ServiceVariables.Has(name) ? _known.Variables.GetValueOrDefault(name)
            : _known[name] ?? Service.Parse(out _).Options.Given.GetValueOrDefault(name);
        set
        {
            if (value == this[name])
                return;
            _changes[name] = (value!, FileFor(name, value!));
            _changes[name].File.Set(name, value);
            _changes[name].File.EraseCommentedSecret(name);
        }
    }

    /// <summary>A trial of the service with the changes so far.</summary>
    public TrialProcess NewTrial(bool checksArchiveKeys)
    {
        var trial = new TrialProcess(Service);
        var variables = _changes.Where(each => each.Value.File != _configFile)
            .ToDictionary(static each => FlagTable.Find(each.Key)?.Variable ?? each.Key, static each => each.Value.Value);
        if (checksArchiveKeys)
            variables[InProcessCheck.ArchiveKeysVariable] = "1";
        trial.Replace(variables);
        if (_changes.Values.Any(each => each.File == _configFile))
            trial.ReplaceConfigFile(_configFile!.Text);
        return trial;
    }

    public void Save()
    {
        foreach (SettingsFile file in _changes.Values.Select(static each => each.File).Distinct())
            file.Save();
    }

    private SettingsFile FileFor(string name, string value)
    {
        // A variable of the unit wins over the config file's.
        if (_configFile is not null && !Service.Variables.ContainsKey(name))
            return _configFile;
        SettingsFile? file = _environmentFiles.LastOrDefault(each => each.Values.ContainsKey(name) || each.HasEmpty(name))
            ?? _environmentFiles.LastOrDefault();
        return file is not null && MemberSettings.FindFlag(Service.Arguments, name) is null ? file : throw new BootException(
            $"the service gets {name} from a flag or from its unit, which this command does not change",
            $"set it to {value} there, and repeat this command before the member restarts");
    }
}
