using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Server.Encrypting;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Server.Repairing;
using Etcd.Server.Storage;
using Etcd.Store.Auth;
using Etcd.Store.Membership;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Boot;

/// <summary>The loop of a start: survey the directories, ask <see cref="StartPlan"/> for a step, and take it, until the member's files are
/// open or the start is rejected (docs/internals/start.md).</summary>
internal sealed class MemberBoot
{
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(8);

    private readonly IFileSystem _files;
    private readonly MemberOptions _options;
    private readonly IPeerCalls _calls;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly SnapshotDirectory _snapshots;
    private readonly KeysAtStart _keys;
    private readonly StateLoader _loader;
    private readonly DatabaseRepair _repair;
    private readonly DamageMarks _marks;
    private readonly HashSet<StartStep> _done = [];

    private StartSurvey? _survey;
    private TimeSpan _pause;

    /// <summary>What only opening the database has shown.</summary>
    private FoundDamage? _damage;

    /// <summary>Kept, because a discovery must not be repeated.</summary>
    private NewMember? _self;

    public MemberBoot(
        IFileSystem files, MemberOptions options, IPeerCalls calls, IMemberObserver observer, CommitRelay commits, IAuthTokens tokens,
        MemoryAccountant memory, TimeProvider clock, Logger log)
    {
        (_files, _options, _calls, _clock, _log, _pause) = (files, options, calls, clock, log, options.ElectionTimeout / 4);
        var storage = new StorageOpener(files, options, observer, commits, clock, log);
        _snapshots = new(files, options.SnapDirectory, new SnapshotTimes(clock, observer.SnapshotSaved)) { Keys = options.Keys };
        _keys = new(files, options, calls, clock, log);
        _loader = new(files, options, _snapshots, storage, observer, tokens, memory, clock, log);
        _repair = new(files, options, _snapshots, storage, new PeerQuestions(calls, clock, log), clock, log.For("server/repair"));
        _marks = new(files, options);
    }

    /// <exception cref="BootException">Settings and disk do not go together, or the disk is damaged.</exception>
    public async Task<BootedMember> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            DataDirectory.Check(_files, _options, _log);
            await new DirectoryOwner(_files, _options, _clock, _log).WaitForEndAsync(cancellationToken);
            UnwrittenPages.Drop(_files, _options);
            while (true)
            {
                try
                {
                    if (await TakeStepAsync(_survey ?? Survey(cancellationToken), cancellationToken) is { } booted)
                        return booted;
                }
                catch (KeyException failure) when (failure.Error == KeyError.Unavailable)
                {
                    // After a power cut, Vault may well start later than etcd.
                    _log.Warn("waiting for the encryption key", LogField.Error(failure), ("fix", failure.Fix));
                    ForgetSurvey();
                    await PauseAsync(cancellationToken);
                }
            }
        }
        catch (Exception problem)
        {
            if (StartRejection.Explain(problem, _files, _options) is { } explained)
                throw explained;
            throw;
        }
        finally
        {
            ForgetSurvey();
        }
    }

    private StartSurvey Survey(CancellationToken cancellationToken)
    {
        _keys.Unlock(cancellationToken);
        new RestoredLog(_files, _options, _log).PutInPlace();
        _survey = new StartSurvey(_files, _options, _snapshots, _log);
        _survey.Read();
        return _survey;
    }

    /// <summary>After a step that may have changed the files.</summary>
    private void ForgetSurvey()
    {
        _survey?.Dispose();
        (_survey, _repair.Peers) = (null, PeerHelp.NotAsked);
    }

    private StartFacts FactsOf(StartSurvey survey, FoundDamage? damage) => new()
    {
        JoinsExisting = _options.JoinExisting,
        ForcesNewCluster = _options.ForceNewCluster,
        RepairsItself = _options.RepairsItself,
        Log = survey.Log,
        HasRun = survey.AppliedIndex > 0 || _options.HasServed,
        Damage = damage?.Kind ?? DamageKind.None,
        HasChecksums = _options.KeepsChecksums && _files.FileExists(_options.DatabasePath),
        IsAlone = damage is not null && (_options.ForceNewCluster || survey.Own.IsAlone),
        Peers = _repair.Peers,
        HasFetched = _done.Contains(StartStep.FetchDatabase),
        HasPostponed = _done.Contains(StartStep.PostponeRepair),
        HasCorrected = _done.Contains(StartStep.CorrectBits),
        HasQuarantined = _done.Contains(StartStep.Quarantine),
    };

    /// <returns>Null if another step follows.</returns>
    private async Task<BootedMember?> TakeStepAsync(StartSurvey survey, CancellationToken cancellationToken)
    {
        FoundDamage? damage = _damage ?? survey.Damage;
        StartFacts facts = FactsOf(survey, damage);
        StartStep step = StartPlan.Decide(facts);
        bool isRepaired = false;
        switch (step)
        {
            case StartStep.Found or StartStep.Join:
                _self ??= await NewMember.DecideAsync(_options, _calls, _clock, _log, cancellationToken);
                await _keys.RejectPlainNewcomerAsync(_self.Running, cancellationToken);
                await _keys.ChooseAsync(_self.Others, cancellationToken);
                return _loader.Create(_self);
            case StartStep.Restart:
                bool hadDatabase = survey.Start.Index > 0 || _files.FileExists(_options.DatabasePath);
                BootedMember? restarted = Load(survey) is { } loaded ? await KeepOrDiscardAsync(loaded, cancellationToken) : null;
                ForgetSurvey();
                return restarted is null ? null : _repair.Report(restarted, hadDatabase);
            case StartStep.FetchDatabase:
                if (!_done.Contains(StartStep.Wait))
                    await _options.CheckIdentityAsync(_repair.Identify(survey));
                isRepaired = await _repair.TryFetchAsync(survey, damage!, cancellationToken);
                if (!isRepaired)
                    return null;
                break;
            case StartStep.Wait:
                _repair.ReportWait(survey, damage!, facts);
                await PauseAsync(cancellationToken);
                _repair.Peers = PeerHelp.NotAsked;
                break;
            case StartStep.PostponeRepair:
                _repair.Postpone(damage!);
                break;
            case StartStep.CorrectBits:
                isRepaired = _repair.TryCorrectBits();
                break;
            case StartStep.Quarantine:
                isRepaired = _repair.TryQuarantine();
                break;
            case StartStep.Replace:
                throw StartRejection.OfLostLog(survey, _marks, _options);
            case StartStep.RejectMisplacedLog:
                throw StartRejection.OfMisplacedLog(_options);
            default:
                throw damage!.Reject(_repair.DescribeFix(survey, facts));
        }
        _done.Add(step);
        if (isRepaired)
        {
            _damage = null;
            ForgetSurvey();
        }
        return null;
    }

    private Task PauseAsync(CancellationToken cancellationToken)
    {
        Task pause = Task.Delay(_pause, _clock, cancellationToken);
        _pause = _pause < s_longestPause ? _pause * 1.5 : _pause;
        return pause;
    }

    /// <returns>Null if that has shown damage.</returns>
    private BootedMember? Load(StartSurvey survey)
    {
        try
        {
            _marks.HasLostEntries = false;
            return _loader.Load(survey);
        }
        catch (Exception problem) when (FoundDamage.IsRepairable(problem))
        {
            _damage = FoundDamage.Of(problem, _options);
            return null;
        }
    }

    /// <returns>Null if the member's files are deleted, and it begins again.</returns>
    private async Task<BootedMember?> KeepOrDiscardAsync(BootedMember loaded, CancellationToken cancellationToken)
    {
        try
        {
            bool isUnused = _options.DiscardsUnusedLog ? FirstStart.HoldsNothing(loaded) : FirstStart.MustBeRepeated(loaded, _options);
            if (!isUnused)
                await _options.CheckIdentityAsync(DataIdentity.Of(loaded));
            IEnumerable<StoredMember> members = _options.ForceNewCluster ? [] : loaded.Rooms.Cluster.Current.Members;
            await _keys.ChooseAsync(members.Where(member => member.Id != loaded.MemberId), cancellationToken);
            if (_options.Keys.Current is { } key && key != loaded.Log.Key)
                loaded.Log.ChangeKey(key);
            if (!isUnused)
                return loaded;
            if (!_options.DiscardsUnusedLog)
                _self ??= await NewMember.DecideAsync(_options, _calls, _clock, _log, cancellationToken);
            if (_self?.IsSameAs(loaded) == true && loaded.Storage.LastIndex == 0)
                return loaded with { Bootstrap = _self.Peers };
        }
        catch
        {
            loaded.Close();
            throw;
        }
        loaded.Close();
        _log.Info(
            "the first start of this member reached no other member; it begins again with the current settings",
            LogField.Hex("local-member-id", _self?.MemberId ?? 0), LogField.Hex("former-member-id", loaded.MemberId));
        WriteAheadLog.Delete(_files, _options.LogDirectory);
        _files.DeleteFile(_options.DatabasePath);
        return null;
    }
}
