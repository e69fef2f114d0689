package grants

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func describe(t Table) (rows []string) {
	day := func(at time.Time) string { return strings.TrimPrefix(at.Format(time.DateOnly), "0001-01-01") }
	for _, r := range t.Rows {
		rows = append(rows, strings.Join(strings.Fields(fmt.Sprint(r.Owner, " ", r.Amount, " ", r.Resource, " ", r.Unit, " ", r.Period, " ", day(r.Start), " ", day(r.End), " ", r.Limit)), " "))
	}
	return rows
}

var today = Options{Today: time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC)}

func utf16LE(ascii string) string {
	return "\xff\xfe" + strings.Join(strings.Split(ascii, ""), "\x00") + "\x00"
}

var sameTable = map[string]string{
	"clean":           "proposal,core-hours,first day,last day\nP-7,2000,2027-02-01,2027-06-30\nP-8,350.5,2027-02-01,2027-06-30\n",
	"German Excel":    "Zuteilung f\xfcr 2027;;;\r\n;;;\r\nPROPOSAL;Core hours;Start;End\r\nP-7;2.000;01.02.2027;30.06.2027\r\n;;;\r\nP-8;350,5;1.2.27;30.6.27\r\n",
	"American Excel":  "\ufeffID,Proposal ID,PI,Requested core-hours,Granted (CPU hours),Start date,End date\n1,P-7,\"Lee, A\",9,\"2,000\",2/1/2027,6/30/2027\n2,P-8,Rao,9,350.50,2/1/2027,6/30/2027\n,Total,,18,2350.5,,\n",
	"British Excel":   "sep=,\nproject,amount,unit,from,until,\n P-7 , 2000 , core-hours ,01/02/2027,30/06/2027,\n'P-8,350.5,Core-Hours,01-Feb-27,30 June 2027,",
	"Unicode text":    utf16LE("proposal\tamount\tstart\tend\r\nP-7\t2 000 core-hours\t2027-02-01 00:00:00\t2027/6/30\r\nproposal:P-8\t3.505E+02 core hours\t2027-02-01\t2027-06-30\r\n"),
	"joined, old Mac": "# 2027A\rproposal,core_hours,start,end\rP-7,2000,2027-02-01,2027-06-30\rproposal,core_hours,start,end\rP-8,350.5,2027-02-01,2027-06-30",
}

func TestATableIsTheSameHoweverItWasSaved(t *testing.T) {
	for name, text := range sameTable {
		table, err := Read(strings.NewReader(text), today)
		require.NoError(t, err, name)
		assert.Equal(t, []string{"proposal:P-7 2000 core-hours 2027-02-01 2027-07-01", "proposal:P-8 350.5 core-hours 2027-02-01 2027-07-01"}, describe(table), name)
	}
}

func TestUnitsAreTakenFromWhereverTheyStand(t *testing.T) {
	for text, want := range map[string][]string{
		"proposal,core-hours,GPU-hours\nA,1,2\nB,3,":                                  {"proposal:A 1 core-hours", "proposal:A 2 GPU-hours", "proposal:B 3 core-hours"},
		"owner,amount,semester,limit\nProgramme:g,€ 5,2027a,Soft":                     {"programme:g 5 monetary EUR 2027A soft"},
		"proposal,Amount (eur)\nlocal:uk:P,5":                                         {"proposal:local:uk:P 5 monetary EUR"},
		"owner,resource,unit,granted,used\nuser:u,core-hours,h,5,1\nA,energy,kWh,2,1": {"user:u 5 core-hours h", "proposal:A 2 energy kWh"},
	} {
		table, err := Read(strings.NewReader(text), today)
		require.NoError(t, err, text)
		assert.Equal(t, want, describe(table))
	}
	table, err := Read(strings.NewReader("proposal,hours,PI\nA,5,Lee"), Options{Resource: "core-hours"})
	require.NoError(t, err)
	assert.Equal(t, []string{"proposal:A 5 core-hours h"}, describe(table))
	assert.Equal(t, []string{"these columns are ignored: PI; --labels records titles and investigators"}, table.Notes)
}

func TestPromise14WhatCouldMeanTwoThingsIsRefusedWithItsLine(t *testing.T) {
	const head = "Title\nproposal;core-hours;end\n\nA;1;\n"
	for text, want := range map[string]string{
		head + "B;1.500;":                                       "line 5: 1.500 could be 1.5 or 1500",
		head + "B;1;01/02/2027":                                 "line 5: in 01/02/2027 the day and the month could be in either order",
		head + "B;1;31.02.2027":                                 `line 5: "31.02.2027" is not a date`,
		head + "B;1;46568":                                      `line 5: "46568" is not a date`,
		head + "B;1;tomorrow":                                   `line 5: "tomorrow" is not a date`,
		head + "B;many;":                                        `line 5: "many" is not an amount`,
		head + "B;x;\nC;y;":                                     "line 6: \"y\" is not an amount",
		"proposal,core-hours\nA,2.000":                          "line 2: 2.000 could be",
		"ID,Proposal,core-hours\nP-7,Deep field,5":              `line 2: "Deep field" has a space`,
		head + "B;-5;":                                          "line 5: \"-5\" is negative",
		head + "B;;":                                            `line 5: "B" has no amount`,
		head + ";5;":                                            "line 5: it names no proposal",
		head + "B;5 EUR;":                                       "line 5: 5 EUR: the table gives it both in core-hours and in EUR",
		head + "\"B;5;\nC;6;\n":                                 "line 5: a quotation mark isn't closed",
		"proposal,core-hours\nA,2,000":                          "line 2: it has more cells than there are columns",
		"proposal,amount\nA,5":                                  "line 2: 5: what is its unit?",
		"proposal,amount,core-hours\nA,5,6":                     `line 1: the columns "amount" and "core-hours" say the same thing`,
		"Proposal,Owner,core-hours\nP-7,alee,5":                 `line 1: the columns "Proposal" and "Owner" could both hold the ids`,
		"Proposal,EUR ('000)\nP-7,2":                            `line 1: the column "EUR ('000)" may have a scale`,
		"Proposal,Core-hours (10^6)\nP-7,2":                     "may have a scale",
		"Proposal,Core-hours (1000)\nP-7,2":                     "may have a scale",
		head + "B;1;27-02-01\nC;1;27-07-31":                     "line 5: 27-02-01 could begin with the year",
		head + "B;1;27-07-27\nC;1;27-07-31":                     "could begin with the year",
		"Proposal,Owner,core-hours\nX-1,ann,5\nX-2 (new),ben,6": "could both hold the ids",
		head + "B;1;27-Jul-31":                                  "line 5: 27-Jul-31 could begin with the year",
		"Account,Owner,Core-hours\nX-1,alee,5":                  `the columns "Account" and "Owner" could both hold the ids`,
		"ID,Core-hours,Start,End\nX-1,5,27-02-01,28-02-27":      "27-02-01 could begin with the year",
		"proposal,core-hours\n":                                 "it has no rows",
		"P-7,2000\nP-8,300":                                     "no line names its columns",
		"PK\x03\x04":                                            "save it as CSV",
	} {
		_, err := Read(strings.NewReader(text), today)
		assert.ErrorContains(t, err, want)
	}
}

func TestWhatOnlyLooksDoubtfulIsRead(t *testing.T) {
	for text, want := range map[string]string{
		"Proposal,Owner,core-hours\nP-7,Ann Lee,5":                        "proposal:P-7 5 core-hours",
		"Proposal,Owner,core-hours\nDeep field,P-7,5":                     "proposal:P-7 5 core-hours",
		"Proposal,Owner,core-hours\nP-7,user:ann,5":                       "user:ann 5 core-hours",
		"ID,Owner,core-hours\n1,P-7,5":                                    "proposal:P-7 5 core-hours",
		"Code,Proposal,Owner,core-hours\nx9,P-7,Ann Lee,5":                "proposal:P-7 5 core-hours",
		"Proposal,core-hours 26/27\nP-7,5":                                "proposal:P-7 5 core-hours",
		"Proposal,Owner,core-hours\n,P-7,5":                               "proposal:P-7 5 core-hours",
		"Proposal,Core-hours 2027/28 (1)\nP-7,5":                          "proposal:P-7 5 core-hours",
		"Proposal,Title,Core-hours\nP-7,\"Deep\nfield, \"\"north\"\"\",5": "proposal:P-7 5 core-hours",
		"Proposal,Core-hours,End\nP-7,5,27.02.27":                         "proposal:P-7 5 core-hours 2027-02-28",
		"Proposal,Core-hours,Start,End\nP-7,5,27.02.25,13.07.27":          "proposal:P-7 5 core-hours 2025-02-27 2027-07-14",
	} {
		table, err := Read(strings.NewReader(text), today)
		require.NoError(t, err, text)
		assert.Equal(t, []string{want}, describe(table), text)
	}
}

func TestSumsAreLeftOutWhereverTheyStand(t *testing.T) {
	table, err := Read(strings.NewReader("Proposal,Core-hours\nA,5\nSubtotal,5\nB,1\nTotal:,6\nRemaining,4\nC,2\nBalance,3"), today)
	require.NoError(t, err)
	assert.Equal(t, []string{"proposal:A 5 core-hours", "proposal:B 1 core-hours", "proposal:C 2 core-hours", "proposal:Balance 3 core-hours"}, describe(table))
	assert.Equal(t, []string{"line 3 is a sum, and is ignored", "line 5 is a sum, and is ignored", "line 6 is a sum, and is ignored"}, table.Notes)
}

func TestLikelySlipsGetANote(t *testing.T) {
	for text, want := range map[string]string{
		"Proposal,PI,Core-hours\nX-1,Lee,100\nX-2,\",200\nX-3,\",300": "line 3 has a cell in quotes that may have taken in the rows below it",
		"Proposal,Core-hours,GPU-hours\nA,1,\nB,1,2\nC,1,-":           `"GPU-hours" is empty in line 2 and 1 more, which sets no limit; write 0 to allow none`,
	} {
		table, err := Read(strings.NewReader(text), today)
		require.NoError(t, err)
		assert.Contains(t, table.Notes, want)
	}
}

func TestATitleNamesItsSemester(t *testing.T) {
	table, err := Read(strings.NewReader("Time allocation 2027a\nProposal,Core-hours\nA,5"), today)
	require.NoError(t, err)
	assert.EqualValues(t, "2027A", table.TitlePeriod)
}

func TestAnExportKeepsItsTimesOfDayUnlessItsDaysAreEdited(t *testing.T) {
	const head, times = "owner,core-hours,firstDay,lastDay,startsAt,endsAt\nA,5,", ",2027-02-01T06:00:00Z,2027-06-30T12:00:00Z"
	for days, want := range map[string]string{
		"2027-02-01,2027-06-30": "Feb  1 06:00:00, Jun 30 12:00:00",
		"2027-02-02,2027-07-01": "Feb  2 00:00:00, Jul  2 00:00:00",
	} {
		table, err := Read(strings.NewReader(head+days+times), today)
		require.NoError(t, err)
		assert.Equal(t, want, table.Rows[0].Start.Format(time.Stamp)+", "+table.Rows[0].End.Format(time.Stamp))
	}
}

func FuzzRead(f *testing.F) {
	for _, text := range sameTable {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		table, _ := Read(strings.NewReader(text), today)
		for _, r := range table.Rows {
			amount, err := accounting.ParseAmount(r.Amount, "")
			require.NoError(t, err)
			require.GreaterOrEqual(t, amount, accounting.Amount(0))
			require.NotEmpty(t, r.Owner.ID)
		}
	})
}
